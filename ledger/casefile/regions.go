package casefile

// TermsDiffer is the kind of case in which a shared code or a limit differs between the regions of a budget, or cannot
// be copied. Its subject is the budget and the code or limit.
const TermsDiffer Kind = 99
