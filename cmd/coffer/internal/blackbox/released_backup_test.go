package blackbox

import (
	"os"
	"path/filepath"
	"testing"
)

// Each folder of releasedBackups is the continuous backup of a node of that release, which was then killed. Its snapshot
// has a campaign with 1,000.00 and a gift card of 80.00. The commits after it pay an order with both, and grant 1,000 credits.
const releasedBackups = "testdata/released-backups"

func TestReleasedBackupsRestore(t *testing.T) {
	t.Parallel()
	releases, err := os.ReadDir(releasedBackups)
	if err != nil || len(releases) == 0 {
		t.Fatalf("%d backups: %v", len(releases), err)
	}

	commits := map[string]string{"0.8.0": "12", "0.9.0": "16", "0.10.0": "16"}
	for _, version := range releases {
		t.Run(version.Name(), func(t *testing.T) {
			t.Parallel()
			backup, restored := t.TempDir(), filepath.Join(t.TempDir(), "store")
			if err := os.CopyFS(backup, os.DirFS(filepath.Join(releasedBackups, version.Name()))); err != nil {
				t.Fatal(err)
			}
			replayed := "commits replayed after the snapshot: " + commits[version.Name()] + "\n"
			contains(t, must(t, "store", "restore", backup, restored, "--audit"), replayed, "audit: ok\n")

			s := serve(t, restored)
			s.runLine(t, "cluster live")
			s.runLine(t, "order get o-1", "verdict: SHIP, revision 1")
			s.runLine(t, "wallet get acme", "1,000")

			// The campaign has paid 10.00 and the card all of its 80.00. A return gives both back.
			s.runLine(t, "campaign get SPRING", "990.00")
			s.runLine(t, "order refund o-1 --refund r-1 --item shoes")
			s.runLine(t, "order cart o-2 --currency USD --item lamp=100.00 --code GIFT-3C5V-8W2Z-K7PA", "-80.00")
			checkAudit(t, s.cli(t, "audit"))
		})
	}
}
