package proposal

import "strings"

// Cause says why a node has given a no, or has ended a study without results.
//
// A notice has no field for it, because a member that has yet to upgrade would refuse such a notice, and every other in the same exchange.
// So the phrases below are part of the format of notices, and must never be reworded.
type Cause int

const (
	OtherCause   Cause = iota
	ByFailure          // the node could not compute the study
	ByLeaver           // likewise, since it needs a hospital that has left
	ByRule             // it breaks a disclosure rule of the node's hospital
	ByTimeout          // a hospital that it needs was offline for too long
	ByUpgrade          // this release does not compute what was approved
	ByAbortedSum       // a sum has ended it
)

const (
	CouldNotCompute = " could not compute it: " // follows the hospital's name
	NeedsLeaver     = "it needs a hospital that takes no further part"
	BreaksRule      = "it breaks a disclosure rule of this hospital: "
	EndedByUpgrade  = "the upgrade has ended it"

	// AbortedReason is all that a notice says of why a study was aborted. The reason itself may quote a sum or name a small group, and so is
	// only for those who get the results.
	AbortedReason = "the study was aborted, and the hospitals that took part know why"

	timedOut           = "not all hospitals were connected within "
	breaksRuleUntil060 = "it is beyond a limit of this hospital: "
)

// CauseOf returns the cause that the reason of a statement stands for. A person's reason may look like any of them.
func CauseOf(reason string) Cause {
	switch {
	case strings.HasPrefix(reason, BreaksRule), strings.HasPrefix(reason, breaksRuleUntil060):
		return ByRule
	case strings.HasPrefix(reason, EndedByUpgrade):
		return ByUpgrade
	case strings.HasPrefix(reason, timedOut):
		return ByTimeout
	case reason == AbortedReason:
		return ByAbortedSum
	case strings.Contains(reason, CouldNotCompute+NeedsLeaver):
		return ByLeaver
	case strings.Contains(reason, CouldNotCompute):
		return ByFailure
	}
	return OtherCause
}

// FollowsFrom reports whether a statement, which may be nil, is a no that a node has derived from a cause.
func (s *Statement) FollowsFrom(c Cause) bool { return s != nil && s.Follows && CauseOf(s.Reason) == c }
