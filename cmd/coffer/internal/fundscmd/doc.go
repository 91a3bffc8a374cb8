// Package fundscmd implements the commands that manage funds: budget, limit, wallet and region.
package fundscmd
