// Package ordercmd implements the commands that spend funds: order and job.
package ordercmd
