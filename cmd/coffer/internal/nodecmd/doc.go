// Package nodecmd implements the commands that run and administer nodes: serve, dev, demo, health, cluster and token.
package nodecmd
