// Package auth says who makes a call, and whether they may. It is internal to the server and not public API.
//
// A [Credential] is a token of the file, an API key, or a subject of the identity provider. The [Gate] verifies it, and
// [Credential.MayCall] compares it with the procedure's row. Package access has the formats of tokens, and the roles.
//
// [Sessions] serves people, who log in at the console or with "coffer login". A session stores a token's ID and hash, never
// the token, and is checked against the current tokens on every request. The console makes its calls in process, as a
// [Person].
package auth
