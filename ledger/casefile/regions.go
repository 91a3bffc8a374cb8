package casefile

// TermsDiffer is the kind of case in which a campaign's terms, a shared code or a limit differ between the regions of a
// budget, or cannot be copied. Its subject is the budget and what differs.
const TermsDiffer Kind = 99

// FundedTwice is the kind of case in which two regions have each added funds to a campaign or a wallet with the same
// idempotency key. Its subject is a hash of the budget and the key. It requires format 11.
const FundedTwice Kind = 100
