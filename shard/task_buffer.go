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

// release returns b to the pool. Every task must have its reply; a batch may still be using an abandoned task.
func (b *taskBuffer) release() {
	clear(b.tasks)
	taskBuffers.Put(b)
}
