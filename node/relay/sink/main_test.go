package sink

import (
	"flag"
	"testing"
)

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "12") // the parallel tests mostly wait for the timeouts of brokers
	m.Run()
}
