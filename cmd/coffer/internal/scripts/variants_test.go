package scripts

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/datadriven"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/shard"
)

// variant is what sets a node apart from the others of its story.
type variant struct {
	// old is set if the store was created in the last release's format.
	old bool
	// raisedAt is the position of the step before which the store was raised, if it was.
	raisedAt string
	// apart is set if no two campaigns share a transaction.
	apart bool
	// correlation is added to each request that has no correlation ID.
	correlation string
}

// lastFormat is the store format of the last release.
const lastFormat = schema.MaxFormat - 1

// tracingID is the text that the ledger itself shows for free credits, and so the likeliest to be misread.
const tracingID = "$free"

func (v variant) isRaised() bool { return v.raisedAt != "" }

func (v variant) isOld() bool { return v.old && !v.isRaised() }

// blame adds the variant to an error, which may be nil.
func (v variant) blame(err error) error {
	switch {
	case err == nil:
		return nil
	case v.isRaised():
		return fmt.Errorf("raised from format %d before %s: %w", lastFormat, filepath.Base(v.raisedAt), err)
	case v.apart:
		return fmt.Errorf("with campaigns on different nodes: %w", err)
	case v.correlation != "":
		return fmt.Errorf("with the correlation ID %s: %w", v.correlation, err)
	case v.old:
		return fmt.Errorf("in format %d: %w", lastFormat, err)
	default:
		return err
	}
}

func (s *script) startFirstNode() {
	first := newNode(s, schema.MaxFormat)
	s.newest, s.nodes = first.services, []*node{first}
}

func (s *script) startAllVariants() {
	s.startFirstNode()

	apart, traced := s.nodes[0].fork(), s.nodes[0].fork()
	apart.apart = true
	traced.correlation = tracingID
	s.nodes = append(s.nodes, apart, traced, newNode(s, lastFormat))
}

// applyOptions applies the options of a heading. Only a story has other arguments, which are its title.
func (s *script) applyOptions(heading string, args []datadriven.CmdArg) (err error) {
	for _, arg := range args {
		isOption := len(arg.Vals) > 0

		switch {
		case !isOption && heading == "story":
		case !isOption:
			err = fmt.Errorf("%s is no option of %s: begin the commands on the next line", arg, heading)
		case arg.String() == "format=newest":
			s.nodes = s.nodes[:1]
		case arg.Key == "store" && heading == "story":
			err = s.loadStore(arg.Vals[0])
		default:
			err = fmt.Errorf("%s is neither format=newest nor the store=NAME of a story", arg)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// run runs a step on all nodes, and returns the result on which they agree.
func (s *script) run(st step) (string, error) {
	if len(st.lines) == 0 {
		return "", nil
	}
	if err := s.raiseCopy(); err != nil {
		return "", err
	}

	s.sent = map[string]exchange{}
	first := s.nodes[0]
	var remaining []*node

	for _, n := range s.nodes {
		err := n.run(st)
		if errors.Is(err, errLacksCall) {
			continue
		}
		if err == nil && n.result != first.result {
			err = fmt.Errorf("the result is\n%sinstead of\n%s", n.result, first.result)
		}
		if err != nil {
			return "", n.blame(err)
		}
		remaining = append(remaining, n)
	}

	s.nodes = remaining
	return first.result, nil
}

// errLacksCall ends the story for the node of the last release's format, if a command needs the newest.
var errLacksCall = errors.New("the format lacks this call")

// raiseCopy adds a raised copy of the node of the last release's format, unless the last copy had the same rows.
func (s *script) raiseCopy() error {
	i := slices.IndexFunc(s.nodes, (*node).isOld)
	if i < 0 {
		return nil
	}

	old := s.nodes[i]
	if len(old.history) == 0 || old.copied == old.rows.Version() {
		return nil
	}
	old.copied = old.rows.Version()

	n := old.fork()
	n.services, n.raisedAt = s.newest, s.position
	s.nodes = append(s.nodes, n)
	return n.blame(n.upgrade())
}

// keepApart makes the orders of a story go through their phases on every node, so that the quick test has them as well.
func keepApart(n *node, _ []string) error {
	n.apart = true
	n.exec.SetPeers(nodePerBucket{n.exec})
	return nil
}

// nodePerBucket lets one executor play a node for each bucket.
type nodePerBucket struct{ exec *shard.Executor }

func (nodePerBucket) Prefer(b ledger.BucketID) string { return b.String() }

func (p nodePerBucket) PreferIndex(b ledger.BucketID) string { return p.Prefer(b) }

func (p nodePerBucket) Forward(ctx context.Context, _ string, cmds []ledger.Command) ([]ledger.Reply, error) {
	return p.exec.Local().DoAll(ctx, cmds), nil
}

// correlate gives a request and its items the correlation ID id, where they have none.
func correlate(m protoreflect.Message, id string) {
	if f := m.Descriptor().Fields().ByName("correlation_id"); f != nil && !m.Has(f) {
		m.Set(f, protoreflect.ValueOfString(id))
	}

	for f, v := range m.Range {
		for i := 0; f.IsList() && f.Message() != nil && i < v.List().Len(); i++ {
			correlate(v.List().Get(i).Message(), id)
		}
	}
}
