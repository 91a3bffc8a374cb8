package db

import "context"

type actorKey struct{}

// WithActor returns a context for a change that person makes. The facts that a payment's change produces record them.
func WithActor(ctx context.Context, person string) context.Context {
	return context.WithValue(ctx, actorKey{}, person)
}

// Actor returns the person that [WithActor] set, or "".
func Actor(ctx context.Context) string {
	person, _ := ctx.Value(actorKey{}).(string)
	return person
}
