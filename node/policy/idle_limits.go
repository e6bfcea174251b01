package policy

// This file serves policy files that were written for earlier releases of the software. Their limits read and cuts no longer apply,
// but a file that lifts them stays valid.
const (
	read = "read"
	cuts = "cuts"
)

// Idle reports whether a limit is one of earlier releases, so that lifting it has no effect.
func Idle(limit string) bool { return limit == read || limit == cuts }
