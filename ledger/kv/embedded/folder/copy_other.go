//go:build !linux

package folder

// fileID returns "" because this platform does not support copy detection.
func fileID(string) string { return "" }
