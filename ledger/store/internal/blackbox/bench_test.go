package blackbox

import (
	"context"
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// BenchmarkApply measures batches of reserves on one in-memory bucket: load, decide, encode, hash and commit, without
// queues or disk.
func BenchmarkApply(bb *testing.B) {
	for _, size := range []int{1, 16, 128} {
		bb.Run(fmt.Sprintf("batch=%d", size), func(bb *testing.B) {
			b := newBench(bb)
			b.coverShortfall("spring", 1, 1)
			at := &ledger.BucketID{Budget: budgetID("spring")}
			cmds := make([]ledger.Command, size)
			n := 0
			bb.ReportAllocs()
			for bb.Loop() {
				for i := range cmds {
					n++
					cmds[i] = reserve("spring", fmt.Sprintf("o-%010d", n), 1).Normalize()
				}
				got, err := b.Apply(context.Background(), at, cmds)
				if err != nil {
					bb.Fatal(storetest.Causes(err))
				}
				for _, g := range got {
					if g.Err != nil || g.Reroute != nil {
						bb.Fatalf("%v, %v", g.Err, g.Reroute)
					}
				}
			}
			bb.ReportMetric(float64(bb.Elapsed().Nanoseconds())/float64(n), "ns/command")
		})
	}
}
