package ledger

import (
	"fmt"
	"strings"
	"time"
)

// Noted is a note in a budget's ledger: a record of something that happened to the budget but moved no money, such as
// a case being opened. It is written as a NOTE entry and published as an event.
type Noted struct {
	Budget BudgetID
	// What is the type of the note, such as "case.opened". About is its subject, such as a case ID.
	What, About string
	At          time.Time
}

// Command returns the command that writes the note. Its key is derived from the note, so it takes effect once. About
// is truncated to 128 bytes.
func (n *Noted) Command() Command {
	return Command{
		Op: OpNote, Budget: n.Budget, Correlation: Truncate(n.About, MaxIDBytes),
		ID: fmt.Sprintf(KeyNote+"%s:%016x", n.What, Hash64(uint64(n.At.UnixMilli()), n.Budget.Tenant, n.Budget.String(), n.About)),
	}
}

// Freeze returns the command that freezes the budget because of the note. Its key is derived from the note, so it takes
// effect once.
func (n *Noted) Freeze() Command {
	c := n.Command()
	c.Op, c.ID = OpFreeze, KeyGate+strings.TrimPrefix(c.ID, KeyNote)
	return c
}

// Acknowledge returns the command with which an operator acknowledges a problem that cannot be repaired, such as a
// corrupt ledger. The arguments name the problem and give the digest of the findings that the operator reviewed. The
// command writes a NOTE entry, is subject to the approval policy, and takes effect once per digest.
func Acknowledge(b BudgetID, about, digest string) Command {
	return Command{
		Op: OpNote, Budget: b, Correlation: Truncate(about, MaxIDBytes),
		ID: fmt.Sprintf("case.known:%s:%s", Truncate(about, MaxIDBytes/2), digest),
	}
}

// NoteOf returns the note's type (Noted.What) from the cause of a NOTE entry.
func NoteOf(cause string) string {
	what, _, _ := strings.Cut(strings.TrimPrefix(cause, KeyNote), ":")
	return what
}
