package lists

// Found is the former name of [Match].
//
// Deprecated: Use Match.
type Found = Match
