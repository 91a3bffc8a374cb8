package bench

import (
	"fmt"
	"path/filepath"
	"slices"
)

const maxRounds = 1000

// postgresCallers lists the caller counts tried to find PostgreSQL's best throughput.
var postgresCallers = []int{4, 8, 16, 32, 64}

// postgresBuckets is the number of rows over which PostgreSQL's second form spreads a budget, so that its callers rarely
// wait for the same lock.
const postgresBuckets = 16

// hotRowWorkloads lists the workloads in which every task changes one budget, of one bucket by default.
var hotRowWorkloads = []string{"storefront", "checkout", "hot", "lifecycle"}

// sides returns each side's configuration. A PostgreSQL side is repeated for each of its forms.
func (c CompareConfig) sides() ([]Config, []Side, error) {
	if len(c.Sides) == 0 || len(c.Sides) == 1 && c.Against == "" {
		return nil, nil, fmt.Errorf("only %d side to compare (allowed: 2 or more; name more sides, or add --vs)", len(c.Sides))
	}
	if c.Rounds < 1 || c.Rounds > maxRounds {
		return nil, nil, fmt.Errorf("rounds is %d (allowed: 1 to %d)", c.Rounds, maxRounds)
	}

	var cfgs []Config
	var out []Side
	add := func(cfg Config, s Side) { cfgs, out = append(cfgs, cfg), append(out, s) }
	groups := map[Config]string{}

	for i, name := range c.Sides {
		cfg, err := c.Base.With(name)
		if err != nil {
			return nil, nil, err
		}
		if slices.ContainsFunc(out, func(s Side) bool { return s.Name == name }) {
			name = fmt.Sprintf("%s (%d)", name, i+1)
		}

		switch {
		case c.Against != "":
			add(cfg, Side{Name: name})
			cfg.Binary = c.Against
			add(cfg, Side{Name: name + " of " + filepath.Base(c.Against), against: c.Against})

		case cfg.Target != "postgres":
			add(cfg, Side{Name: name, meetsBest: cfg.startsNodes() && cfg.Workload == c.Base.Workload})

		default:
			if groups[cfg.formless()] == "" {
				groups[cfg.formless()] = name
			}
			for _, form := range c.postgresForms(cfg, i == 0) {
				if !slices.Contains(cfgs, form) {
					add(form, Side{Name: formName(name, cfg, form), group: groups[cfg.formless()]})
				}
			}
		}
	}

	if len(out) == 1 {
		return nil, nil, fmt.Errorf("all sides are %s (allowed: 2 or more different sides)", out[0].Name)
	}
	return cfgs, out, nil
}

// formless returns what the forms of a PostgreSQL side have in common.
func (c Config) formless() Config {
	c.Callers, c.Buckets = 0, 0
	return c
}

func formName(name string, side, form Config) string {
	if form.Buckets != side.Buckets {
		name += fmt.Sprintf(",buckets=%d", form.Buckets)
	}
	return fmt.Sprintf("%s, %d callers", name, form.Callers)
}

// postgresForms returns the numbers of buckets and callers among which a PostgreSQL side has its best result.
func (c CompareConfig) postgresForms(side Config, first bool) (forms []Config) {
	seeksBest := side.Rate == 0 && !first

	buckets := []int{side.Buckets}
	if seeksBest && side.Buckets == 0 && slices.Contains(hotRowWorkloads, side.Workload) {
		buckets = append(buckets, postgresBuckets)
	}

	callers := []int{side.Callers}
	switch {
	case len(c.PostgresCallers) > 0:
		callers = c.PostgresCallers
	case seeksBest:
		callers = append(callers, postgresCallers...)
	}

	for _, side.Buckets = range buckets {
		for _, side.Callers = range callers {
			forms = append(forms, side)
		}
	}
	return forms
}
