//go:build long

package bench

import (
	"strings"
	"testing"
)

func sweepSide(against string, nodes int, served ...float64) Side {
	s := Side{Name: "http", against: against}
	for _, rate := range served {
		s.Results = append(s.Results, &Result{Config: Config{Nodes: nodes}, Demand: demand{ServedPerSecond: rate}})
	}
	return s
}

func TestSpeedUpsCompareEachVersionWithItself(t *testing.T) {
	c := &Comparison{Rounds: 3, Sides: []Side{
		sweepSide("", 2, 100, 200, 100), sweepSide("bin/old", 2, 50, 50, 50),
		sweepSide("", 8, 300, 400, 350), sweepSide("bin/old", 8, 100, 100, 100),
	}}

	got, err := c.SpeedUps()
	if err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "this build", got[2], SpeedUp{Version: thisBuild, Nodes: 8, ServedPerSecond: 350, Median: 3, Low: 2, High: 3.5, Linear: 4})
	wantEqual(t, "the other", got[3], SpeedUp{Version: "old", Nodes: 8, ServedPerSecond: 100, Median: 2, Low: 2, High: 2, Linear: 4})

	var report strings.Builder
	if err := WriteSweepReport(&report, c); err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{
		"<td>old</td><td>8</td><td>100</td><td>2.00</td>",
		`M149.0,125.0L380.0,47.0" fill="none" stroke="` + plotBlue,
		`M149.0,125.0L380.0,86.0" fill="none" stroke="` + plotRed,
		`M149.0,125.0L380.0,8.0" fill="none" stroke="` + plotInk,
	} {
		wantEqual(t, "occurrences of "+part, strings.Count(report.String(), part), 1)
	}
}

func TestNoSpeedUpOverNothing(t *testing.T) {
	c := &Comparison{Sides: []Side{sweepSide("", 1, 5, 0), sweepSide("", 2, 9, 9)}}

	_, err := c.SpeedUps()

	wantError(t, err, "served no task in round 2")
}
