package shard

import (
	"slices"
	"sync"
)

// taskBuffer holds the tasks of one call. A task takes most of a kilobyte, so buffers are reused.
type taskBuffer struct{ tasks []task }

var taskBuffers = sync.Pool{New: func() any { return new(taskBuffer) }}

// newTaskBuffer returns a buffer of n zero tasks.
func newTaskBuffer(n int) *taskBuffer {
	b, _ := taskBuffers.Get().(*taskBuffer) // the pool holds only this type
	b.tasks = slices.Grow(b.tasks[:0], n)[:n]
	return b
}

// release returns b to the pool. Call it only once every task has a reply. The buffer of an abandoned call must not be
// released, because a batch may still be using its tasks.
func (b *taskBuffer) release() {
	clear(b.tasks)
	taskBuffers.Put(b)
}
