package input

import (
	"errors"
	"fmt"
	"strings"

	"consilium/internal/base/strict"
)

// Error marks a mistake in arguments or files. Callers of package testnet know it as InputError.
type Error struct{ Cause error }

func (e *Error) Error() string { return e.Cause.Error() }
func (e *Error) Unwrap() error { return e.Cause }

// Choice describes a flag whose value is not among the known ones.
func Choice(flag, got string, known []string) error {
	return fmt.Errorf("--%s %s: this version knows %s%s", flag, got, strings.Join(known, ", "), strict.DidYouMean(got, known))
}

// Unknown returns an [Error] for a name that is not among the known ones, with the nearest of them as a suggestion.
func Unknown(what, name string, known []string) error {
	message := fmt.Sprintf("unknown %s %q: there are %s", what, name, strings.Join(known, ", "))
	if nearest := strict.Nearest(name, known); nearest != "" {
		message = fmt.Sprintf("unknown %s %q; did you mean %q?", what, name, nearest)
	}
	return &Error{Cause: errors.New(message)}
}
