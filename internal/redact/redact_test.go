package redact

import (
	"errors"
	"fmt"
	"io"
	"testing"
)

func TestURL(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"":                                 "",
		"https://shop.example:8443/a@b/c":  "https://shop.example:8443/a@b/c",
		"https://ana:p@s:s@shop.example/x": "https://ana:***@shop.example/x",
		"https://sk_1@shop.example:8443":   "https://***@shop.example:8443",
		"https://sk_1:@shop.example":       "https://***@shop.example",
		"https://shop.example?to=a@b&v=2":  "https://shop.example?to=***&v=***",
		"https://shop.example/?c2s=&sk_1":  "https://shop.example/?***&***",
	} {
		got := URL(in)
		if got != want || URL(got) != got || Restore(got, in) != in || Redacted(in) || Redacted(got) != (in != want) {
			t.Errorf("%q is shown as %q, want %q; restored as %q", in, got, want, Restore(got, in))
		}
	}
	if got := Restore("https://other.example/?t=***", "https://shop.example/?t=1"); !Redacted(got) {
		t.Errorf("the secret moved to %q", got)
	}
	if !Redacted("https://shop.example/?t=%2a%2A%2A") {
		t.Error("an encoded placeholder passes")
	}
}

func TestEndpoint(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"https://chat.example":                   "https://chat.example",
		"https://chat.example/":                  "https://chat.example/",
		"https://chat.example:8443/in/T1/s3cret": "https://chat.example:8443/***",
		"https://chat.example/s3cret?to=/a/b":    "https://chat.example/***?to=***",
		"https://chat.example?to=/a/b":           "https://chat.example?to=***",
	} {
		got := Endpoint(in)
		if got != want {
			t.Errorf("%q is shown as %q, want %q", in, got, want)
		}
		if restored := Restore(got, in); restored != in {
			t.Errorf("%q is restored as %q", in, restored)
		}
		if isRedacted := Redacted(got); isRedacted != (in != want) {
			t.Errorf("Redacted(%q) is %t", got, isRedacted)
		}
	}
}

func TestEcho(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ endpoint, response, want string }{
		{"https://chat.example/in/s3cret?t=1", "Cannot POST /in/s3cret?t=1", "Cannot POST /***?***"},
		{"https://chat.example/s3%20cret", "no /s3%20cret, no /s3 cret", "no /***, no /***"},
		{"https://chat.example/", "and/or", "and/or"},
	} {
		if got := Echo(c.response, c.endpoint); got != c.want {
			t.Errorf("%q of %s is shown as %q, want %q", c.response, c.endpoint, got, c.want)
		}
	}
}

func TestError(t *testing.T) {
	t.Parallel()
	err := Error(fmt.Errorf(`Post "https://u:pw@eu.example/?t=1": %w`, io.EOF))
	if err.Error() != `Post "https://u:***@eu.example/?t=***": EOF` || !errors.Is(err, io.EOF) || Error(nil) != nil {
		t.Error(err)
	}
}
