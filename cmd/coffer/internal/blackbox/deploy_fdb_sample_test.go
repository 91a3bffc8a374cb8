package blackbox

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// A higher minimum would block every drain, and a lower one would let two zones lose a pod at once.
func TestFDBSampleLetsOnePodGo(t *testing.T) {
	t.Parallel()
	pods, minAvailable := 0, 0
	for document := range strings.SplitSeq(readDeploy(t, "fdb/kubernetes.yaml"), "\n---\n") {
		var object struct {
			Spec struct {
				ProcessCounts map[string]int `yaml:"processCounts"`
				MinAvailable  int            `yaml:"minAvailable"`
			}
		}
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			t.Fatal(err)
		}

		minAvailable += object.Spec.MinAvailable
		for _, count := range object.Spec.ProcessCounts {
			pods += count
		}
	}

	if minAvailable != pods-1 {
		t.Errorf("the disruption budget keeps %d of %d pods, want all but one", minAvailable, pods)
	}
}
