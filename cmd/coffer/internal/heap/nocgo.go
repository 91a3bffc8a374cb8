//go:build !cgo

package heap

// nonGoMemory is left for socket buffers and the kernel's page cache. Without cgo, the engine's cache and write buffers
// are part of Go's heap.
const nonGoMemory = 256 << 20
