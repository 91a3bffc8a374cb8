// Package codecmd implements "coffer code".
package codecmd
