// Package importcmd implements the commands that read external files: import, statement and reconcile.
package importcmd
