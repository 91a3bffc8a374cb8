package main

import "runtime/debug"

// release is the version of this source tree. deploy/release reads this line.
const release = "0.9.0"

// version and commit can be set with -ldflags -X. If set, version overrides the release constant above, and commit
// overrides the revision in Go's build information.
var version, commit string

// buildCommit returns the commit that this binary was built from, or "" if the build did not record it.
func buildCommit() string {
	info, ok := debug.ReadBuildInfo()
	if commit != "" || !ok {
		return commit
	}
	return commitOf(info.Settings)
}

func commitOf(settings []debug.BuildSetting) string {
	var revision, dirty string
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value[:min(len(s.Value), 12)]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "-dirty"
		}
	}
	if revision == "" {
		return ""
	}
	return revision + dirty
}
