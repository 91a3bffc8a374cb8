package bench

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
)

// SpeedUp compares a side with the first side that ran the same binary. It counts only served tasks.
type SpeedUp struct {
	// Version is "this build", or the file name of CompareConfig.Against.
	Version         string  `json:"version"`
	Nodes           int     `json:"nodes"`
	ServedPerSecond float64 `json:"median_served_per_second"`
	// Median, Low and High summarize the quotients of the rounds. Linear is the quotient of the numbers of nodes.
	Median float64 `json:"median"`
	Low    float64 `json:"low"`
	High   float64 `json:"high"`
	Linear float64 `json:"linear"`
}

const thisBuild = "this build"

// SpeedUps returns the speed-up of each side of a comparison whose sides differ in Config.Nodes.
func (c *Comparison) SpeedUps() ([]SpeedUp, error) {
	var out []SpeedUp
	bases := map[string]*Side{}

	for i := range c.Sides {
		side := &c.Sides[i]
		base := cmp.Or(bases[side.against], side)
		bases[side.against] = base

		s, err := speedUp(side, base)
		if err != nil {
			return nil, err
		}
		out = append(out, s)
	}

	return out, nil
}

func speedUp(side, base *Side) (SpeedUp, error) {
	var served, quotients []float64
	for round, r := range side.Results {
		baseRate := base.Results[round].Demand.ServedPerSecond
		if baseRate == 0 {
			return SpeedUp{}, fmt.Errorf("side %s served no task in round %d; try a longer run", base.Name, round+1)
		}
		served = append(served, r.Demand.ServedPerSecond)
		quotients = append(quotients, r.Demand.ServedPerSecond/baseRate)
	}

	s := SpeedUp{
		Version: thisBuild, Nodes: side.nodes(), ServedPerSecond: median(served),
		Median: median(quotients), Low: slices.Min(quotients), High: slices.Max(quotients),
		Linear: float64(side.nodes()) / float64(base.nodes()),
	}
	if side.against != "" {
		s.Version = filepath.Base(side.against)
	}

	return s, nil
}

func (s *Side) nodes() int { return max(s.Results[0].Config.Nodes, 1) }

// sweepPage is the data of a sweep's report.
type sweepPage struct {
	Workload, Target, Help string
	Rounds                 int
	SpeedUps               []SpeedUp
	SpeedUp, Served        *figure
	Conditions             []tableRow
}

// WriteSweepReport writes a self-contained HTML report of the speed-ups of a comparison that Compare returned. Its
// sides must be in ascending order of Config.Nodes.
func WriteSweepReport(w io.Writer, c *Comparison) error {
	speedUps, err := c.SpeedUps()
	if err != nil {
		return err
	}
	if len(speedUps) == 0 {
		return errors.New("report: the comparison has no sides")
	}

	first := c.Sides[0].Results[0]
	p := sweepPage{
		Workload: first.Config.Workload, Target: first.Config.Target, Help: WorkloadHelp(first.Config.Workload),
		Rounds: c.Rounds, SpeedUps: speedUps, SpeedUp: speedUpPlot(speedUps), Conditions: first.conditionRows(),
		Served: sweepPlot(speedUps, "served tasks/s", 0, func(s SpeedUp) float64 { return s.ServedPerSecond }),
	}
	if err := reportTemplate.ExecuteTemplate(w, "sweep", p); err != nil {
		return fmt.Errorf("write report: %w", err)
	}
	return nil
}

// speedUpPlot plots the measured speed-ups beside the linear one.
func speedUpPlot(speedUps []SpeedUp) *figure {
	first, last := speedUps[0], speedUps[len(speedUps)-1]
	f := sweepPlot(speedUps, "speed-up", last.Linear, func(s SpeedUp) float64 { return s.Median })
	f.curve("linear", plotInk, xy{float64(first.Nodes), first.Linear}, xy{float64(last.Nodes), last.Linear})

	return f
}

// sweepPlot plots a value by the number of nodes, with a curve for each version. The y axis reaches at least high.
func sweepPlot(speedUps []SpeedUp, title string, high float64, value func(SpeedUp) float64) *figure {
	x := axis{title: "nodes"}
	var ours, theirs []xy
	var theirName string

	for _, s := range speedUps {
		p := xy{float64(s.Nodes), value(s)}
		x.high, high = max(x.high, p.x), max(high, p.y)

		if s.Version != thisBuild {
			theirs, theirName = append(theirs, p), s.Version
			continue
		}
		ours = append(ours, p)
		x.ticks = append(x.ticks, axisTick{p.x, strconv.Itoa(s.Nodes)})
	}

	f := newFigure(x, linearAxis(title, high))
	f.curve(thisBuild, plotBlue, ours...)
	f.dots(plotBlue, ours...)
	f.curve(theirName, plotRed, theirs...)
	f.dots(plotRed, theirs...)

	return f
}
