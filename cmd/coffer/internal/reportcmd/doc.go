// Package reportcmd implements the commands "coffer report" and "coffer export".
package reportcmd
