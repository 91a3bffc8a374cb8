package console

import (
	"context"
	"crypto/sha256"
	"time"
)

// A browser discards the response to the first of two clicks, and the store keeps only a token's hash. The node therefore
// keeps a new token in memory for a moment, and shows it again to the session that submits the same form.

// tokenMemory is how long a node takes to issue a token, at most, and how long it then remembers the token.
const tokenMemory = 30 * time.Second

// issuedToken is the result of a form that creates or rotates a key. Its fields are valid once done is closed.
type issuedToken struct {
	response any
	err      error
	done     chan struct{}
}

// showToken calls issue once for the submitted form. It shows the token in the response, because a token must not be part
// of a URL.
func (v *visit) showToken(issue func(context.Context) (any, error)) (string, error) {
	submission := v.submission()
	stored, isRepeated := v.newTokens.LoadOrStore(submission, &issuedToken{done: make(chan struct{})})
	token, _ := stored.(*issuedToken)

	if !isRepeated {
		// The second click cancels this request, perhaps after the store has taken the new token.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(v.ctx), tokenMemory)
		defer cancel()
		token.response, token.err = issue(ctx)

		tokens := &v.newTokens
		if token.err != nil {
			tokens.Delete(submission)
		} else {
			time.AfterFunc(tokenMemory, func() { tokens.Delete(submission) })
		}
		close(token.done)
	}

	<-token.done
	if token.err == nil {
		v.render(&page{Title: "New token", Area: keysArea, Name: "token", Data: token.response})
	}
	return "", token.err
}

// submission identifies the submitted form with its values.
func (v *visit) submission() [sha256.Size]byte {
	return sha256.Sum256([]byte(v.secret + " " + v.Tenant + " " + v.Path() + " " + v.r.Form.Encode()))
}
