package client

import (
	"bytes"
	"cmp"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Commands of every kind can be built from their requests, and are packed as an ExecuteRequest with their benefits.
func TestPackedCommandsAreAnExecuteRequest(t *testing.T) {
	fields := new(cofferv1.Command).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		// A repair comes from its case as a whole command.
		if f := fields.Get(i); f.ContainingOneof() != commandOneof && f.Name() != "repair_version" {
			t.Errorf("a command has %s beside its request, which commandOf leaves out", f.Name())
		}
	}

	sizes := []int{0, 5, 121, 122, 123, 124, 125, 126, 127, 128, 20_000}
	var all []*cofferv1.Command
	for i := range commandOneof.Fields().Len() {
		for _, size := range sizes {
			c := &cofferv1.Command{}
			req := c.ProtoReflect().Mutable(commandOneof.Fields().Get(i)).Message()
			name := cmp.Or(req.Descriptor().Fields().ByName("order_id"), req.Descriptor().Fields().ByName("job_id"))
			req.Set(name, protoreflect.ValueOfString(strings.Repeat("x", size)))
			if got := commandOf(req.Interface()); !proto.Equal(got, c) {
				t.Errorf("the command of a %s is %.80v", req.Descriptor().Name(), got)
			}
			all = append(all, c)
		}
	}
	want, err := proto.Marshal(&cofferv1.ExecuteRequest{Commands: all})
	if err != nil {
		t.Fatal(err)
	}
	p := encodeCommands(all...)
	if !bytes.Equal(p.wire, want) || p.commands != len(all) {
		t.Errorf("%d commands are packed as %d in %d bytes, which are not the library's %d", len(all), p.commands, len(p.wire), len(want))
	}
	for i := range all {
		if got, want := len(p.benefits[i].Order), sizes[i%len(sizes)]; got != want {
			t.Errorf("command %d works on an order of %d bytes, want %d", i, got, want)
		}
	}
	if p := encodeCommands(all[0], commandOf((*cofferv1.ReserveRequest)(nil))); p != nil {
		t.Errorf("a command without a request is shared, as %x", p.wire)
	}
}
