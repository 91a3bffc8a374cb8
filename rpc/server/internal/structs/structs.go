// Package structs reads and writes the fields of generated Protobuf messages as fields of their Go structs. That is several
// times faster than package protoreflect, which looks up a field and wraps its value at each access.
package structs

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// Field is the place of a Protobuf field in its message's struct.
//
// Its methods take the struct, as [Of] returns it. The value of a field is a scalar, a pointer to a message, or a slice or a
// map of those.
type Field struct {
	index int
	// hasPresence is set if nil stands for a field that is not set.
	hasPresence bool
	// isBoxed is set for an optional scalar, which the struct has as a pointer.
	isBoxed bool
	// wrapper is set for a member of a oneof. It is the type of the pointer that the oneof holds for this member.
	wrapper reflect.Type
}

// Find returns the place of a field. It fails unless the message has generated code with exported fields.
func Find(fd protoreflect.FieldDescriptor) (Field, error) {
	messageType, err := protoregistry.GlobalTypes.FindMessageByName(fd.ContainingMessage().FullName())
	if err != nil {
		return Field{}, fmt.Errorf("find the struct of %s: %w", fd.FullName(), err)
	}

	msg := messageType.New()
	generated := Of(reflect.ValueOf(msg.Interface()))
	for i := range generated.NumField() {
		field := generated.Type().Field(i)

		switch {
		case !field.IsExported():
		case hasNumber(field.Tag, fd.Number()):
			isBoxed := field.Type.Kind() == reflect.Pointer && fd.Message() == nil
			return Field{index: i, hasPresence: fd.HasPresence(), isBoxed: isBoxed}, nil
		case isOneof(field.Tag, fd.ContainingOneof()):
			msg.Set(fd, msg.NewField(fd))
			return Field{index: i, hasPresence: true, wrapper: generated.Field(i).Elem().Type()}, nil
		}
	}
	return Field{}, fmt.Errorf("%s is no exported field of %s", fd.FullName(), generated.Type())
}

// hasNumber reads a tag such as protobuf:"varint,2,opt,name=quantity,proto3".
func hasNumber(tag reflect.StructTag, number protoreflect.FieldNumber) bool {
	parts := strings.Split(tag.Get("protobuf"), ",")
	return len(parts) > 1 && parts[1] == strconv.Itoa(int(number))
}

func isOneof(tag reflect.StructTag, oneof protoreflect.OneofDescriptor) bool {
	return oneof != nil && tag.Get("protobuf_oneof") == string(oneof.Name())
}

// Of returns the struct of a pointer to a message. For nil it returns an empty one, which can only be read.
func Of(message reflect.Value) reflect.Value {
	if message.IsNil() {
		return reflect.Zero(message.Type().Elem())
	}
	return message.Elem()
}

// Get returns the value of the field, or false if the field has presence and is not set.
func (f *Field) Get(msg reflect.Value) (_ reflect.Value, isPresent bool) {
	v := msg.Field(f.index)

	switch {
	case !f.hasPresence:
		return v, true
	case v.IsNil():
		return v, false
	case f.isBoxed:
		return v.Elem(), true
	case f.wrapper == nil:
		return v, true
	}

	member := v.Elem()
	if member.Type() != f.wrapper || member.IsNil() {
		return v, false
	}
	return member.Elem().Field(0), true
}

// Add returns the value of a field that is not set yet, for the caller to set. It returns false if the message has another
// member of the field's oneof.
func (f *Field) Add(msg reflect.Value) (_ reflect.Value, ok bool) {
	v := msg.Field(f.index)

	switch {
	case f.isBoxed:
		return Allocate(v), true
	case f.wrapper == nil:
		return v, true
	case !v.IsNil():
		return v, false
	}

	member := reflect.New(f.wrapper.Elem())
	v.Set(member)
	return member.Elem().Field(0), true
}

// Allocate sets a pointer to a new value, and returns that value.
func Allocate(pointer reflect.Value) reflect.Value {
	fresh := reflect.New(pointer.Type().Elem())
	pointer.Set(fresh)
	return fresh.Elem()
}
