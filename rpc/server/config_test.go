package server

import (
	"strings"
	"testing"
)

func TestConfigNamesEveryFault(t *testing.T) {
	if err := DefaultConfig().Validate(); err != nil {
		t.Fatal(err)
	}
	err := Config{DefaultTenant: "a\x00b", MaxMessageBytes: 5}.Validate()
	for _, want := range []string{"default_tenant", "control character", "max_message_bytes is 5 (allowed: 1024 to 67108864)"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v lacks %q", err, want)
		}
	}
	cfg := DefaultConfig()
	cfg.DefaultTenant = "*"
	if err := cfg.Validate(); err == nil || err.Error() != `default_tenant "*" is the wildcard for all tenants (allowed: the name of one tenant)` {
		t.Errorf("every tenant as the default one: %v", err)
	}
	if _, err := NewServer(DefaultConfig(), Deps{}); err == nil || !strings.Contains(err.Error(), "no executor") {
		t.Errorf("a server without an executor: %v", err)
	}
}
