package proposal

import "testing"

// These reasons are as releases have signed them. Stored notices and members that have yet to upgrade need the same words.
func TestSignedReasonsKeepTheirCauses(t *testing.T) {
	for reason, want := range map[string]Cause{
		"Bern could not compute it: a fault": ByFailure,
		"Bern could not compute it: it needs a hospital that takes no further part. An earlier sum included Chur": ByLeaver,
		"it breaks a disclosure rule of this hospital: noise":                                                     ByRule,
		"it is beyond a limit of this hospital: noise":                                                            ByRule,
		"not all hospitals were connected within 1 hour":                                                          ByTimeout,
		"the upgrade has ended it, because its method no longer exists":                                           ByUpgrade,
		"the study was aborted, and the hospitals that took part know why":                                        ByAbortedSum,
		"Chur withdrew": OtherCause,
	} {
		if byNode, byPerson := (&Statement{Reason: reason, Follows: true}), (&Statement{Reason: reason}); !byNode.FollowsFrom(want) || byPerson.FollowsFrom(want) {
			t.Errorf("%q has the cause %d, want %d, and only from a node", reason, CauseOf(reason), want)
		}
	}
}
