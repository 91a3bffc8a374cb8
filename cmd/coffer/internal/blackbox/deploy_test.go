package blackbox

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/app"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/node"
)

const deployDir = repoRoot + "/deploy"

func readDeploy(t *testing.T, name string) string {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(deployDir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// commandLine is shared by the tests that only parse, because building a parser takes 100 ms under the race detector.
var commandLine = sync.OnceValue(app.Reader)

// parses returns the parse error of a command line, if any, without running it.
func parses(line string) error {
	args := words(line)
	if len(args) == 0 || filepath.Base(args[0]) != "coffer" {
		return errors.New("is no command line of coffer")
	}
	_, err := commandLine().Read(args[1:])
	return err
}

var (
	docCommand  = regexp.MustCompile(`(?m)^ {4,}(coffer [^|&#\n]+)(?:#.*)?$`)
	codeCommand = regexp.MustCompile("`(coffer [a-z][^`]*)`")
)

// The configuration files load unmodified and contain only known settings.
func TestDeployConfigs(t *testing.T) {
	for file, store := range map[string]string{
		"compose/coffer.yaml":          "fdb:/var/lib/coffer/fdb.cluster",
		"systemd/coffer.yaml":          "fdb:/var/lib/coffer/fdb.cluster",
		"systemd/one-node/coffer.yaml": "embedded:/var/lib/coffer/store",
		"container.yaml":               "embedded:/var/lib/coffer/store",
	} {
		cfg := node.DefaultConfig()
		cfg.NodeID = "coffer1" // normally the host name, or set by the environment
		if err := cfg.LoadFile(filepath.Join(deployDir, file)); err != nil {
			t.Errorf("%s: %v", file, err)
			continue
		}
		if file == "container.yaml" {
			if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), "insecure: true") {
				t.Errorf("%s lets everybody in who reaches the container: %v", file, err)
			}
			cfg.Insecure = true // normally set by COFFER_INSECURE
		}
		if err := cfg.Validate(); err != nil {
			t.Errorf("%s: %v", file, err)
		}
		if loc, err := cli.ParseStore(cfg.Store); err != nil || loc.String() != store {
			t.Errorf("%s: store %q, %v; want %q", file, cfg.Store, err, store)
		}
	}
}

// Without restore.wait, a card that a lost order has spent can pay a second order.
func TestDeployWaitsAfterARestore(t *testing.T) {
	for _, dir := range []string{"compose", "systemd", "systemd/one-node", "kubernetes/base", "kubernetes/fdb"} {
		cfg := node.DefaultConfig()
		if err := cfg.LoadFile(filepath.Join(deployDir, dir, "coffer.yaml")); err != nil {
			t.Fatal(err)
		}

		if !cfg.Restore.Wait {
			t.Errorf("%s/coffer.yaml turns restore.wait off", dir)
		}
	}
}

// composeFile holds the fields of a Compose file that the test checks.
type composeFile struct {
	Services map[string]struct {
		Image       string
		Entrypoint  []string
		Command     []string
		Environment map[string]string
		Volumes     []string
		Healthcheck struct{ Test []string }
		DependsOn   any `yaml:"depends_on"`
		Build       struct {
			Context, Dockerfile string
			Args                map[string]string
		}
	}
	Volumes map[string]any
}

func TestDeployCompose(t *testing.T) {
	var c composeFile
	if err := yaml.Unmarshal([]byte(readDeploy(t, "compose/compose.yaml")), &c); err != nil {
		t.Fatal(err)
	}
	coordinators := strings.TrimSpace(readDeploy(t, "compose/fdb.cluster"))
	docker := readDeploy(t, "fdb/Dockerfile")
	nodes, databases, builds := 0, 0, 0
	for name, s := range c.Services {
		if where, ok := s.Environment["FDB_CLUSTER_FILE_CONTENTS"]; ok && where != coordinators {
			t.Errorf("%s has the coordinators %s, the file fdb.cluster %s", name, where, coordinators)
		}
		for _, v := range s.Volumes {
			from, _, _ := strings.Cut(v, ":")
			_, volume := c.Volumes[from]
			if _, err := os.Stat(filepath.Join(deployDir, "compose", from)); !volume && err != nil {
				t.Errorf("%s mounts %s, which is neither a volume nor a file", name, from)
			}
		}
		if strings.HasPrefix(name, "fdb") {
			databases++
		}
		if s.Image != "coffer:fdb" {
			continue
		}
		nodes++
		if s.Build.Dockerfile != "" {
			builds++
		}
		for arg := range s.Build.Args {
			if !strings.Contains(docker, "\nARG "+arg) {
				t.Errorf("%s gives the build the argument %s, which the Dockerfile does not have", name, arg)
			}
		}
		if _, err := os.Stat(filepath.Join(deployDir, "compose", s.Build.Context, s.Build.Dockerfile)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		var env []string
		for k, v := range s.Environment {
			env = append(env, k+"="+v)
		}
		cfg := node.DefaultConfig()
		if unknown, err := cfg.LoadEnv(env); err != nil || len(unknown) > 0 {
			t.Errorf("%s: environment %v: unknown %v, %v", name, env, unknown, err)
		}
		_, line, _ := strings.Cut(strings.Join(s.Entrypoint, " "), "exec ")
		if err := parses(line); err != nil || cfg.NodeID != name {
			t.Errorf("%s runs %q as node %s: %v", name, line, cfg.NodeID, err)
		}
		if err := parses(strings.Join(s.Healthcheck.Test[1:], " ")); err != nil {
			t.Errorf("%s: health check %q: %v", name, s.Healthcheck.Test, err)
		}
	}
	if builds != 1 {
		t.Errorf("%d services build the image, want 1", builds)
	}
	if nodes != 3 || databases != 3 || strings.Count(coordinators, ",") != 2 {
		t.Errorf("%d nodes and %d databases, coordinators %s; want three of each", nodes, databases, coordinators)
	}
}

func TestDeployUnits(t *testing.T) {
	units, err := filepath.Glob(filepath.Join(deployDir, "systemd", "*.service"))
	ofOneNode, _ := filepath.Glob(filepath.Join(deployDir, "systemd", "one-node", "*.service"))
	units = append(units, ofOneNode...)
	if err != nil || len(units) < 4 {
		t.Fatalf("units %v, %v", units, err)
	}
	for _, u := range units {
		raw, err := os.ReadFile(u)
		if err != nil {
			t.Fatal(err)
		}
		starts := 0
		for line := range strings.Lines(string(raw)) {
			if cmd, ok := strings.CutPrefix(strings.TrimSpace(line), "ExecStart="); ok {
				starts++
				if err := parses(cmd); err != nil {
					t.Errorf("%s: %q: %v", u, cmd, err)
				}
			}
		}
		if starts != 1 {
			t.Errorf("%s has %d lines ExecStart, want 1", u, starts)
		}

		// Other users get no access. The group reads the archive, which may be in the state directory.
		contains(t, string(raw), "\nUMask=0027\n")
		if strings.Contains(string(raw), "\nStateDirectory=") {
			contains(t, string(raw), "\nStateDirectoryMode=0750\n")
		}
	}
}

// Each image runs valid command lines, with a configuration file that it contains.
func TestDeployImages(t *testing.T) {
	program := regexp.MustCompile(`(?m)^(ENTRYPOINT|CMD|HEALTHCHECK)[^\[\n]* (\[.*\])$`)
	argument := regexp.MustCompile(`\$\{([A-Z0-9_]+)\}`)
	for file, want := range map[string]int{"Dockerfile": 3, "fdb/Dockerfile": 2} {
		text := readDeploy(t, file)
		lines := map[string]string{}
		for _, m := range program.FindAllStringSubmatch(text, -1) {
			var part []string
			if err := json.Unmarshal([]byte(m[2]), &part); err != nil {
				t.Fatalf("%s: %s: %v", file, m[0], err)
			}
			lines[m[1]] = strings.Join(part, " ")
		}
		if err := parses(lines["ENTRYPOINT"] + " " + lines["CMD"]); err != nil || len(lines) != want {
			t.Errorf("%s runs %q: %v", file, lines, err)
		}
		if check := lines["HEALTHCHECK"]; check != "" && parses(check) != nil {
			t.Errorf("%s is asked by %q: %v", file, check, parses(check))
		}
		if !strings.Contains(text, "\nCOPY deploy/container.yaml /etc/coffer/coffer.yaml\n") {
			t.Errorf("%s has no configuration", file)
		}
		for _, m := range argument.FindAllStringSubmatch(text, -1) {
			if !strings.Contains(text, "\nARG "+m[1]) {
				t.Errorf("%s uses ${%s} and has no such ARG", file, m[1])
			}
		}
	}
}

// All docs and deployment files use the same path for the embedded store.
func TestDeployPlace(t *testing.T) {
	place := regexp.MustCompile(`(?:store[":,]* "?|embedded:)(/var/lib/[\w/.-]*)`)
	for _, name := range []string{"systemd/one-node/coffer.yaml", "../docs/operate/embedded-backup.md", "container.yaml", "kubernetes/base/coffer.yaml"} {
		found := place.FindAllStringSubmatch(readDeploy(t, name), -1)
		for _, m := range found {
			if m[1] != "/var/lib/coffer/store" {
				t.Errorf("%s has a store at %s, want /var/lib/coffer/store as everywhere", name, m[1])
			}
		}
		if len(found) == 0 {
			t.Errorf("%s names no store", name)
		}
	}
}

// The region configuration is valid for FoundationDB's fileconfigure: at most two regions, one data-holding
// datacenter in each, and initially only one that may be active.
func TestDeployRegions(t *testing.T) {
	for file, active := range map[string]int{"fdb/regions.json": 2, "fdb/regions-first.json": 1} {
		var doc struct {
			Regions []struct {
				Datacenters []struct {
					ID            string `json:"id"`
					Priority      int    `json:"priority"`
					Satellite     int    `json:"satellite"`
					SatelliteLogs int    `json:"satellite_logs"`
				} `json:"datacenters"`
				Mode string `json:"satellite_redundancy_mode"`
				Logs int    `json:"satellite_logs"`
			} `json:"regions"`
		}
		d := json.NewDecoder(strings.NewReader(readDeploy(t, file)))
		d.DisallowUnknownFields()
		if err := d.Decode(&doc); err != nil || len(doc.Regions) != 2 {
			t.Errorf("%s: %d regions, %v", file, len(doc.Regions), err)
			continue
		}
		able := 0
		for _, r := range doc.Regions {
			full := 0
			for _, dc := range r.Datacenters {
				if dc.Satellite == 0 {
					full++
					if dc.Priority >= 0 {
						able++
					}
				}
			}
			if full != 1 || r.Mode != "one_satellite_double" {
				t.Errorf("%s: a region with %d datacenters that hold the data and mode %s", file, full, r.Mode)
			}
		}
		if able != active {
			t.Errorf("%s: %d datacenters may be active, want %d", file, able, active)
		}
	}
}
