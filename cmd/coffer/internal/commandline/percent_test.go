package commandline

import (
	"slices"
	"testing"

	"github.com/alecthomas/kong"
)

func TestOnlyAPercentageMayHaveItsSign(t *testing.T) {
	var flags struct {
		Off    *float64           `percent:""`
		Alerts []uint32           `percent:""`
		Tax    map[string]float64 `percent:""`
		Uses   int
	}
	parser, err := kong.New(&flags, Values())
	if err != nil {
		t.Fatal(err)
	}

	if _, err := parser.Parse([]string{"--off=12.5%", "--alerts=80%,100", "--tax=hat=19%"}); err != nil {
		t.Fatal(err)
	}
	if *flags.Off != 12.5 || !slices.Equal(flags.Alerts, []uint32{80, 100}) || flags.Tax["hat"] != 19 {
		t.Errorf("got %v, %v and %v", *flags.Off, flags.Alerts, flags.Tax)
	}

	if _, err := parser.Parse([]string{"--uses=5%"}); err == nil {
		t.Error("a count may have a percent sign")
	}
}
