package structs

import (
	"reflect"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// eachField calls check with every field of the schema, and a new message that has it.
func eachField(t *testing.T, check func(protoreflect.FieldDescriptor, *Field, protoreflect.Message)) {
	protoregistry.GlobalTypes.RangeMessages(func(mt protoreflect.MessageType) bool {
		fields := mt.Descriptor().Fields()
		for i := 0; mt.Descriptor().ParentFile().Package() == "coffer.v1" && i < fields.Len(); i++ {
			f, err := Find(fields.Get(i))
			if err != nil {
				t.Fatal(err)
			}
			check(fields.Get(i), &f, mt.New())
		}
		return true
	})
}

// populate gives v a value that is not the default.
func populate(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		Allocate(v)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.Zero(v.Type().Key()), reflect.Zero(v.Type().Elem()))
	case reflect.Bool:
		v.SetBool(true)
	default:
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	}
}

func TestEachFieldIsWhereProtobufHasIt(t *testing.T) {
	eachField(t, func(fd protoreflect.FieldDescriptor, f *Field, m protoreflect.Message) {
		msg := Of(reflect.ValueOf(m.Interface()))
		if _, isPresent := f.Get(msg); isPresent == fd.HasPresence() {
			t.Errorf("%s: present is %t in an empty message", fd.FullName(), isPresent)
		}

		added, _ := f.Add(msg)
		populate(added)
		if got, isPresent := f.Get(msg); !m.Has(fd) || !isPresent || !reflect.DeepEqual(got.Interface(), added.Interface()) {
			t.Errorf("%s: after it was set, the message is {%v}, and the field is %v", fd.FullName(), m.Interface(), got)
		}
	})
}

func TestOneofHasOneMember(t *testing.T) {
	m := &cofferv1.Command{Command: &cofferv1.Command_Commit{Commit: &cofferv1.CommitRequest{}}}
	other, err := Find(m.ProtoReflect().Descriptor().Fields().ByName("reserve"))
	if err != nil {
		t.Fatal(err)
	}

	_, isPresent := other.Get(Of(reflect.ValueOf(m)))
	_, isAdded := other.Add(Of(reflect.ValueOf(m)))
	if isPresent || isAdded || m.GetCommit() == nil {
		t.Errorf("beside a commit, a reserve is present: %t, and can be added: %t", isPresent, isAdded)
	}
}
