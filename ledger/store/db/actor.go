package db

import "context"

type actorKey struct{}

// WithActor returns a context that names the person who is making a change. If a payment is changed with this context,
// the resulting facts record that person.
func WithActor(ctx context.Context, person string) context.Context {
	return context.WithValue(ctx, actorKey{}, person)
}

// Actor returns the person that [WithActor] set, or "".
func Actor(ctx context.Context) string {
	person, _ := ctx.Value(actorKey{}).(string)
	return person
}
