// Package access defines access tokens, their roles and the file that lists them.
// Package rpc/server decides which roles may make each call. This package neither reads the clock nor watches
// files.
//
// A token has the form coffer_ID_SECRET, with a secret of 43 characters.
//
//   - The file stores only the SHA-256 of each secret. A secret is 32 random bytes and cannot be guessed, so a slow
//     password hash would only add cost to every call.
//   - The ID lets the server find the hash with one map lookup; hashes are compared in constant time. The ID is not
//     secret and appears in logs and errors.
//   - The prefix lets secret scanners find leaked tokens.
//   - A token covers one tenant, or all tenants ("*"), in which case a header selects the tenant. A client of two
//     tenants uses two tokens, so that neither token grants more access than it needs to.
//   - A token may name its owner. For approvals, all tokens of one person count as that person, and a token without
//     an owner cannot approve.
//   - One invalid entry rejects the whole file, so a partial list never takes effect.
//   - Errors never echo a value that could be a misplaced secret.
package access
