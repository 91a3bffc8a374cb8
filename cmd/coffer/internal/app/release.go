package app

import "runtime/debug"

// Release is the version of this source tree. deploy/release reads this line.
const Release = "0.11.0"

// buildCommit returns the commit that this binary was built from, or "" if the build did not record it.
func buildCommit() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	return CommitOf(info.Settings)
}

// CommitOf returns the abbreviated commit in a build's settings, with "-dirty" if the tree was modified.
func CommitOf(settings []debug.BuildSetting) string {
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
