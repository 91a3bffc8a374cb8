package members

// Seen is this node's view of a member.
//
// Deprecated: Use [NodeStatus].
type Seen = NodeStatus

// Start returns the run number.
//
// Deprecated: Use [Members.RunID].
func (m *Members) Start() uint64 { return m.RunID() }
