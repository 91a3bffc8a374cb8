package spool

import (
	"cmp"
	"context"
	"os"
)

const (
	// memoryBytes is how much a spool holds before it needs a temporary file.
	memoryBytes = 8 << 20
	// maxBytes is the size from which a spool takes no further archive file.
	maxBytes = 4 << 30
)

// space stores the chunks of all tables.
type space struct {
	temp *os.File
	size int64
	// failed is set if the temporary file cannot be written. The copy in progress then ends in memory.
	failed bool
}

// extent is some bytes in memory, or else their place in the temporary file.
type extent struct {
	data         []byte
	offset, size int64
}

func (s *space) write(data []byte) extent {
	e := extent{offset: s.size, size: int64(len(data))}
	s.size += e.size

	spills := s.size > memoryBytes
	if spills && !s.failed {
		s.failed = s.spill(data, e.offset) != nil
	}
	if !spills || s.failed {
		e.data = data
	}
	return e
}

func (s *space) spill(data []byte, offset int64) (err error) {
	if s.temp == nil {
		s.temp, err = os.CreateTemp("", "coffer-export-")
		if err != nil {
			return err
		}
		_ = os.Remove(s.temp.Name()) // orders have personal attributes, which a crash must not leave behind
	}

	_, err = s.temp.WriteAt(data, offset)
	return err
}

func (s *space) read(ctx context.Context, e extent) ([]byte, error) {
	if e.data != nil {
		return e.data, ctx.Err()
	}

	data := make([]byte, e.size)
	_, err := s.temp.ReadAt(data, e.offset)
	return data, cmp.Or(err, ctx.Err())
}

func (s *space) release() {
	if s.temp != nil {
		_ = s.temp.Close()           // its contents are no longer needed
		_ = os.Remove(s.temp.Name()) // Windows cannot remove an open file
	}
	*s = space{}
}
