//go:build long

package storage

import "testing"

func TestParse(t *testing.T) {
	for s, want := range map[string]Location{
		"dir":                              {Kind: "embedded", Path: "dir"},
		"embedded:a?prefix=b":              {Kind: "embedded", Path: "a?prefix=b"},
		"fdb:/etc/f.cluster":               {Kind: "fdb", Path: "/etc/f.cluster"},
		"fdb:f?prefix=stage-2":             {Kind: "fdb", Path: "f", Prefix: "stage-2"},
		"fdb:f?threads=4":                  {Kind: "fdb", Path: "f", Threads: 4},
		"fdb:f?prefix=stage&datacenter=w1": {Kind: "fdb", Path: "f", Prefix: "stage", Datacenter: "w1"},
		"C:\\data":                         {Kind: "embedded", Path: "C:\\data"},
	} {
		got, err := Parse(s)
		if err != nil || got != want {
			t.Errorf("store %q is %+v, %v; want %+v", s, got, err, want)
		}
		if again, err := Parse(got.String()); err != nil || again != want {
			t.Errorf("store %q as %q is %+v, %v", s, got, again, err)
		}
	}
}
