package lists

// Finding is the former name of [FindResult].
//
// Deprecated: Use FindResult.
type Finding = FindResult

// Found is the former name of [Match].
//
// Deprecated: Use Match.
type Found = Match
