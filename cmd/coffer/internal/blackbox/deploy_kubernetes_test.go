package blackbox

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/node"
)

// manifest holds the fields of a Kubernetes object that the test checks.
type manifest struct {
	Kind     string
	Metadata struct{ Name string }
	Data     map[string]string
	Spec     struct {
		nodeSet `yaml:",inline"`
		Scrapes []struct {
			Port          string
			Authorization struct{ Credentials struct{ Name string } }
		} `yaml:"podMetricsEndpoints"`
	}
}

type nodeSet struct {
	Replicas int
	Template struct {
		Metadata struct{ Annotations map[string]string }
		Spec     struct {
			Grace      int `yaml:"terminationGracePeriodSeconds"`
			Containers []container
			Init       []struct{ Command, Args []string } `yaml:"initContainers"`
			Volumes    []struct {
				Name      string
				ConfigMap struct{ Name string } `yaml:"configMap"`
			}
		}
	}
	Claims []struct{ Metadata struct{ Name string } } `yaml:"volumeClaimTemplates"`
}

type container struct {
	Args  []string
	Ports []struct {
		Name string
		Port int `yaml:"containerPort"`
	}
	Env       []struct{ Name, Value string }
	Startup   probe `yaml:"startupProbe"`
	Liveness  probe `yaml:"livenessProbe"`
	Readiness probe `yaml:"readinessProbe"`
	Mounts    []struct {
		Name string
		Path string `yaml:"mountPath"`
	} `yaml:"volumeMounts"`
}

type probe struct {
	HTTPGet struct{ Scheme, Port, Path string } `yaml:"httpGet"`
}

// rendered returns the objects of an overlay, or of the chart with the given values, by kind.
func rendered(t *testing.T, variant string) map[string][]manifest {
	t.Helper()
	dir := filepath.Join(deployDir, "kubernetes")
	command := []string{"kubectl", "kustomize", filepath.Join(dir, variant)}
	if strings.Contains(variant, "=") {
		command = []string{"helm", "template", "coffer", dir, "--set", "image=coffer," + variant}
	}
	if _, err := exec.LookPath(command[0]); err != nil {
		t.Skipf("%s is not on this machine (conda-forge: kubernetes-client, kubernetes-helm)", command[0])
	}
	raw, err := exec.CommandContext(t.Context(), command[0], command[1:]...).Output()
	if err != nil {
		t.Fatalf("%v: %v", command, err)
	}
	all := map[string][]manifest{}
	for d := yaml.NewDecoder(bytes.NewReader(raw)); ; {
		var m manifest
		if err := d.Decode(&m); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all[m.Kind] = append(all[m.Kind], m)
	}
}

// The Kubernetes commands, probes and volumes match the node's configuration.
func TestDeployKubernetes(t *testing.T) {
	long.Test(t)
	for variant, nodes := range map[string]int{
		"base": 1, "fdb": 3,
		"engine=embedded,config.backup.files=/mnt,config.backup.keep=3": 1,
		"engine=postgres": 3, "engine=fdb,replicas=5": 5,
	} {
		t.Run(variant, func(t *testing.T) {
			all := rendered(t, variant)
			if len(all["StatefulSet"]) != 1 || len(all["ConfigMap"]) != 1 || len(all["Service"]) != 2 {
				t.Fatalf("objects %v", all)
			}
			set, config := all["StatefulSet"][0].Spec.nodeSet, all["ConfigMap"][0]
			cfg := node.DefaultConfig()
			cfg.NodeID = "coffer-0" // host name of the first pod
			if err := cfg.LoadYAML([]byte(config.Data["coffer.yaml"])); err != nil {
				t.Fatal(err)
			}
			pod := set.Template.Spec
			var env []string
			for _, v := range pod.Containers[0].Env {
				if v.Name == "COFFER_STORE" { // from a secret
					v.Value = "postgres://coffer@db/coffer"
				}
				env = append(env, v.Name+"="+strings.ReplaceAll(v.Value, "$(POD_NAME)", cfg.NodeID))
			}
			unknown, err := cfg.LoadEnv(env)
			if err := errors.Join(err, cfg.Validate(), parses("coffer "+strings.Join(pod.Containers[0].Args, " "))); err != nil || len(unknown) > 0 {
				t.Errorf("environment %v, unknown %v: %v", env, unknown, err)
			}
			if peers := strings.Count(cfg.Cluster.Peers, "="); set.Replicas != nodes || nodes > 1 && peers != nodes {
				t.Errorf("%d nodes, %d peers, want %d", set.Replicas, peers, nodes)
			}
			if longest := cfg.Shutdown.Delay + cfg.Shutdown.Timeout; time.Duration(pod.Grace)*time.Second <= longest {
				t.Errorf("a node has %d s to end, and may take %s", pod.Grace, longest)
			}
			checkPorts(t, &set, &cfg)
			checkMounts(t, &set, &cfg, config.Metadata.Name)
		})
	}
}

// Pods restart only if their template changes, which includes a checksum of the settings.
func TestDeployScalesWithoutRestarts(t *testing.T) {
	long.Test(t)
	for voters, sizes := range map[string][]int{"0": {3, 4, 40}, "3": {3, 2, 5}, "5": {5, 7, 12}} {
		var first nodeSet
		for i, replicas := range sizes {
			set := rendered(t, "engine=fdb,voters="+voters+",replicas="+strconv.Itoa(replicas))["StatefulSet"][0].Spec.nodeSet
			if i == 0 {
				first = set
			}

			if set.Replicas != replicas {
				t.Errorf("voters=%s: %d replicas, want %d", voters, set.Replicas, replicas)
			}
			if !reflect.DeepEqual(set.Template, first.Template) {
				t.Errorf("voters=%s: going from %d to %d replicas changes the pods", voters, first.Replicas, replicas)
			}
		}
	}
}

// FoundationDB's operator publishes an empty cluster file before the real one.
func TestDeployWaitsForTheClusterFile(t *testing.T) {
	raw, err := os.ReadFile(filepath.Join(deployDir, "kubernetes", "fdb", "nodes.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	var nodes manifest
	if err := yaml.Unmarshal(raw, &nodes); err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	volumes := strings.NewReplacer("/etc/foundationdb", dir, "/var/lib/coffer", dir)
	copier := nodes.Spec.Template.Spec.Init[0]
	command := slices.Concat(copier.Command, copier.Args)
	for i := range command {
		command[i] = volumes.Replace(command[i])
	}

	// This sleep plays the operator, and publishes the file when it is called for the second time.
	const connection = "coffer:abc@127.0.0.1:4501"
	const sleep = "#!/bin/sh\nif [ -e slept ]; then printf " + connection + " >cluster-file; fi\n: >slept\n"
	for name, content := range map[string]string{"cluster-file": "", "sleep": sleep} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir, cmd.Env = dir, []string{"PATH=" + dir + ":" + os.Getenv("PATH")}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got, err := os.ReadFile(filepath.Join(dir, "fdb.cluster")); string(got) != connection {
		t.Errorf("the node's cluster file is %q (%v), want %q", got, err, connection)
	}
}

func TestDeployPodMonitorHasAToken(t *testing.T) {
	all := rendered(t, "podMonitor.tokenSecret=scraper")
	if len(all["PodMonitor"]) != 1 {
		t.Fatalf("objects %v", all)
	}

	scrape := all["PodMonitor"][0].Spec.Scrapes[0]
	if scrape.Port != "operators" || scrape.Authorization.Credentials.Name != "scraper" {
		t.Errorf("the endpoint is %+v", scrape)
	}
	if got := all["StatefulSet"][0].Spec.Template.Metadata.Annotations["prometheus.io/scrape"]; got != "" {
		t.Errorf("the pods also ask for a scrape without a token: %s", got)
	}
}

// checkPorts compares ports, probes and Prometheus scrape targets with the node's addresses.
func checkPorts(t *testing.T, set *nodeSet, cfg *node.Config) {
	t.Helper()
	c := set.Template.Spec.Containers[0]
	addresses := map[string]string{"api": cfg.Listen, "operators": cfg.OperatorListen, "raft": cfg.Cluster.RaftListen}
	for _, p := range c.Ports {
		if _, port, err := net.SplitHostPort(addresses[p.Name]); err != nil || port != strconv.Itoa(p.Port) {
			t.Errorf("port %s is %d, and the node listens on %q", p.Name, p.Port, addresses[p.Name])
		}
	}
	for _, p := range []probe{c.Startup, c.Liveness, c.Readiness} {
		if at := p.HTTPGet; at.Port != "operators" || (at.Scheme == "HTTPS") != cfg.TLS.On() || at.Path != "/healthz" && at.Path != "/readyz" {
			t.Errorf("probe %+v", p)
		}
	}
	scrape := set.Template.Metadata.Annotations
	if !strings.HasSuffix(cfg.OperatorListen, ":"+scrape["prometheus.io/port"]) || scrape["prometheus.io/path"] != "/metrics" {
		t.Errorf("metrics are asked for at %v", scrape)
	}
}

// checkMounts checks that the paths in the configuration are on mounted volumes.
func checkMounts(t *testing.T, set *nodeSet, cfg *node.Config, config string) {
	t.Helper()
	volumes := map[string]bool{set.Claims[0].Metadata.Name: true}
	for _, v := range set.Template.Spec.Volumes {
		volumes[v.Name] = true
		if v.Name == "config" && v.ConfigMap.Name != config {
			t.Errorf("the node gets the configuration %s, want %s", v.ConfigMap.Name, config)
		}
	}
	mounted := map[string]bool{}
	c := set.Template.Spec.Containers[0]
	for _, m := range c.Mounts {
		mounted[m.Path] = volumes[m.Name]
	}
	store, err := cli.ParseStore(cfg.Store)
	if err != nil {
		t.Fatal(err)
	}
	files := []string{c.Args[2], cfg.TLS.CertFile, cfg.TLS.KeyFile, cfg.Tokens}
	if store.Kind != "postgres" {
		files = append(files, store.Path)
	}
	for _, file := range files {
		if !mounted[file] && !mounted[path.Dir(file)] {
			t.Errorf("no volume is mounted for %s", file)
		}
	}
}
