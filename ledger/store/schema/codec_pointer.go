package schema

import "github.com/coffer-ledger/coffer/ledger"

// EntryAttributes holds the attributes of the attempt that the entry numbered Seq opens.
type EntryAttributes struct {
	Seq        uint64
	Attributes []ledger.Attribute
}
