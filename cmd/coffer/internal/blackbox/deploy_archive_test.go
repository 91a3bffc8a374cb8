package blackbox

import (
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// A node that archives to S3 needs root certificates and a writable temporary folder.
func TestDeployCanArchiveToS3(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"Dockerfile", "fdb/Dockerfile"} {
		file := readDeploy(t, name)
		image := file[strings.LastIndex(file, "\nFROM "):]
		if !strings.Contains(image, "ca-certificates.crt /etc/ssl/certs/") {
			t.Errorf("%s has no root certificates", name)
		}
		if strings.HasPrefix(image, "\nFROM scratch") && !strings.Contains(image, "--chown=7420:7420 /empty /tmp\n") {
			t.Errorf("%s has no writable /tmp", name)
		}
	}
	type volume struct {
		Name     string
		Path     string    `yaml:"mountPath"`
		ReadOnly bool      `yaml:"readOnly"`
		EmptyDir *struct{} `yaml:"emptyDir"`
	}
	var set struct {
		Spec struct {
			Template struct {
				Spec struct {
					Volumes    []volume
					Containers []struct {
						Mounts []volume `yaml:"volumeMounts"`
					}
				}
			}
		}
	}
	if err := yaml.Unmarshal([]byte(readDeploy(t, "kubernetes/base/node.yaml")), &set); err != nil {
		t.Fatal(err)
	}
	pod := set.Spec.Template.Spec
	if !slices.ContainsFunc(pod.Volumes, func(v volume) bool {
		return v.EmptyDir != nil && slices.Contains(pod.Containers[0].Mounts, volume{Name: v.Name, Path: "/tmp"})
	}) {
		t.Errorf("the pod has no writable /tmp: %+v", pod)
	}
}
