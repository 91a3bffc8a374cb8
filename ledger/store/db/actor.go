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

type resentKey struct{}

// WithResent returns the context of a resent call, for changes to payments and checks of codes.
func WithResent(ctx context.Context) context.Context {
	return context.WithValue(ctx, resentKey{}, true)
}

// IsResent reports whether ctx comes from [WithResent].
func IsResent(ctx context.Context) bool { return ctx.Value(resentKey{}) != nil }

type aliasesKey struct{}

// WithAliases returns a context that lists the caller's other names. An API key has one for each person who has rotated
// it, and may repeat what it did under any of them.
func WithAliases(ctx context.Context, names []string) context.Context {
	return context.WithValue(ctx, aliasesKey{}, names)
}

// Names returns person, followed by the names that [WithAliases] set.
func Names(ctx context.Context, person string) []string {
	aliases, _ := ctx.Value(aliasesKey{}).([]string)
	return append([]string{person}, aliases...)
}
