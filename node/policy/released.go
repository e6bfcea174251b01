package policy

// Limits of earlier releases. They no longer apply, but a policy file that lifts them stays valid.
const (
	read = "read"
	cuts = "cuts"
)

// Idle reports whether a limit is one of earlier releases, so that lifting it has no effect.
func Idle(limit string) bool { return limit == read || limit == cuts }
