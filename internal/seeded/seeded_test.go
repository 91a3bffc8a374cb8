package seeded

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestCheckRepeatsItsCases(t *testing.T) {
	draw := func() (cases []uint64) {
		Check(t, func(t *rapid.T) { cases = append(cases, rapid.Uint64().Draw(t, "n")) })
		return cases
	}

	if first, second := draw(), draw(); !slices.Equal(first, second) {
		t.Errorf("the second check drew %v, want %v", second, first)
	}
}

func TestSeedFollowsTheName(t *testing.T) {
	seed := Seed(t)
	if again := Seed(t); again != seed {
		t.Errorf("the second seed is %d, want %d", again, seed)
	}

	t.Run("subtest", func(t *testing.T) {
		if Seed(t) == seed {
			t.Errorf("a subtest has its parent's seed, %d", seed)
		}
	})
}
