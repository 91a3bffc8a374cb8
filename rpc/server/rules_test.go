package server

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// An error in a nested message names the full field path.
func TestRulesNameThePlace(t *testing.T) {
	all, err := newRules()
	if err != nil {
		t.Fatal(err)
	}
	sink := func(c *cofferv1.SinkConfig) proto.Message { return &cofferv1.CreateSinkRequest{Name: "s", Config: c} }
	brokers := &cofferv1.KafkaSink{Brokers: []string{"a:9092", strings.Repeat("b", 2049)}}
	quote := func(l ...*cofferv1.QuoteLine) proto.Message {
		m := reserveRequest()
		m.Quote = &cofferv1.Quote{Lines: l}
		return m
	}
	tooMany := reserveRequest()
	tooMany.Attributes = map[string]string{}
	for i := range 9 {
		tooMany.Attributes[strings.Repeat("a", i+1)] = "x"
	}
	for want, m := range map[string]proto.Message{
		"attributes 9 exceeds the maximum count (allowed: 8)": tooMany,
		"": reserveRequest(),
		`quotes["b"].lines[0].line_id "" must not be empty (allowed: 1 to 128 bytes)`:                                &cofferv1.CommitOrderRequest{OrderId: "o", Quotes: map[string]*cofferv1.Quote{"b": {Lines: []*cofferv1.QuoteLine{{}}}}},
		"config unset is required (allowed: must be set)":                                                            sink(nil),
		"config.receiver unset is required (allowed: webhook, nats, kafka)":                                          sink(&cofferv1.SinkConfig{}),
		`config.kafka.brokers[1] "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"… (2049 bytes) is too long (allowed: 2048 bytes)`: sink(&cofferv1.SinkConfig{Receiver: &cofferv1.SinkConfig_Kafka{Kafka: brokers}}),
		"checks 0 must not be empty (allowed: 1 to 64)":                                                              &cofferv1.CheckCodesRequest{},
		`quote.lines[0].line_id "" must not be empty (allowed: 1 to 128 bytes)`:                                      quote(&cofferv1.QuoteLine{}),
		`count 0 must be positive (allowed: 1 to 100000000)`:                                                         &cofferv1.GenerateCodesRequest{Budget: "b", BatchId: "b"},
		`currency "BR" is too short (allowed: 3 to 12 bytes)`:                                                        &cofferv1.CreateBudgetRequest{Budget: "b", Currency: "BR"},
	} {
		got := ""
		if r := all.check(m); r != nil {
			got = r.Field + " " + r.Value + " " + r.Message + " (allowed: " + r.Limit + ")"
		}
		if got != want {
			t.Errorf("refused with %q, want %q", got, want)
		}
	}
}

// A schema with an unsupported rule is rejected.
func TestUnknownRule(t *testing.T) {
	options := &descriptorpb.FieldOptions{}
	proto.SetExtension(options, validate.E_Field, &validate.FieldRules{Type: &validate.FieldRules_String_{String_: &validate.StringRules{Pattern: proto.String("a+")}}})
	file, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{
		Name: proto.String("x.proto"), Package: proto.String("x"), Syntax: proto.String("proto3"),
		MessageType: []*descriptorpb.DescriptorProto{{Name: proto.String("M"), Field: []*descriptorpb.FieldDescriptorProto{{
			Name: proto.String("f"), Number: proto.Int32(1), Options: options,
			Type: descriptorpb.FieldDescriptorProto_TYPE_STRING.Enum(), Label: descriptorpb.FieldDescriptorProto_LABEL_OPTIONAL.Enum(),
		}}}},
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, err = rules{}.load(file.Messages().Get(0))
	if err == nil || err.Error() != "x.M.f has the unsupported rule buf.validate.StringRules.pattern" {
		t.Errorf("error is %v", err)
	}
}
