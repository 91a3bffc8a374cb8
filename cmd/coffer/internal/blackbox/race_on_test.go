//go:build race

package blackbox

// raceDetector reports whether the race detector is on, which multiplies memory use.
const raceDetector = true
