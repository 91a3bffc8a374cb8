package node

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// wireArchiveReaders makes the archive scanner delete only what all nodes can read from the files.
func (n *Node) wireArchiveReaders(p *components) {
	registered := func() (others []schema.Member, current bool) {
		for _, s := range p.members.Nodes() {
			if s.Node == n.cfg.NodeID {
				current = s.Live // all heartbeats are read together
			} else {
				others = append(others, s.Member)
			}
		}
		return others, current
	}
	p.archive.SetReaders(p.health.ArchiveReaders(registered, n.cfg.Archive.Interval))
}

// answerAboutArchive tells the other nodes whether this one can read their files, until ctx is done.
func (p *components) answerAboutArchive(ctx context.Context) {
	files := p.ledger.Archive()
	if files == nil {
		return
	}

	// Opening reads the header. The writer verifies the rest.
	p.health.AnswerAboutArchive(ctx, func(ctx context.Context, name string) error {
		file, err := files.Open(ctx, name)
		if err != nil {
			return err
		}
		return file.Close()
	})
}
