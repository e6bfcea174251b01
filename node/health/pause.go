package health

import (
	"fmt"
	"time"

	"consilium/internal/base/words"
)

// Pause describes a study or key ceremony that stands still because too few hospitals are online, as one node sees the federation. It is
// the field "paused" of `status --json` and `study list --json`.
type Pause struct {
	Online    int      `json:"online"`    // hospitals that can compute now, this one included
	Hospitals int      `json:"hospitals"` // that take part
	Needed    int      `json:"needed"`
	Missing   []string `json:"missing"` // names of the hospitals whose return would help
	// Incompatible lists those in Missing that are connected, but whose release computes the study differently.
	Incompatible []string `json:"incompatible,omitempty"`
	// Failing lists those in Missing that are connected, and report that they cannot compute the study.
	Failing []string `json:"failing,omitempty"`
	// EarlierStudy names a study whose sum over the same data included some in Missing, so that this sum must include them too.
	EarlierStudy string `json:"earlier_study,omitempty"`
	// Indispensable is set if enough hospitals are online for a new round, but the one under way cannot end without some in Missing.
	Indispensable bool `json:"indispensable,omitempty"`
	// Lost lists those in Missing that have returned without their shares of that round, which will therefore never end.
	Lost []string `json:"lost,omitempty"`
	// Exhausted is set if the round has used up its messages on futile votes, and will never end either.
	Exhausted bool `json:"exhausted,omitempty"`
	// Until is set if enough hospitals are online, but a private training waits that long for all in Missing, before its first gradient.
	Until time.Time `json:"until,omitzero"`
}

// DescribeWait says until when a private training waits for some hospitals.
func DescribeWait(names []string, until time.Time) string {
	return fmt.Sprintf("The training waits for %s until %s, and then goes on with a quorum.", words.And(words.Names(names)),
		until.UTC().Format("2 January, 15:04 UTC"))
}

// IsFinal reports whether the pause will last whoever returns.
func (p *Pause) IsFinal() bool { return len(p.Lost) > 0 || p.Exhausted }

// String returns "Paused: 2 of 4 hospitals are online, and 3 are needed."
func (p *Pause) String() string {
	switch {
	case p.Exhausted:
		return "Paused: this round has used up the messages that it may send. Waiting will not help."
	case len(p.Lost) > 0:
		return fmt.Sprintf("Paused: %s came back without the secret shares that this round needs. Waiting will not help.",
			words.And(words.Names(p.Lost)))
	case !p.Until.IsZero():
		return "Paused: the first sums should cover all hospitals. " + DescribeWait(p.Missing, p.Until)
	case p.Indispensable:
		return "Paused: the hospitals that are online cannot finish this round, and repeating it could reveal an update."
	}

	online := "online"
	if len(p.Incompatible) > 0 {
		online = "online with this version"
	}
	if len(p.Failing) > 0 {
		online = "able to compute"
	}
	return fmt.Sprintf("Paused: %d of %d hospitals %s %s, and %d are needed.", p.Online, p.Hospitals, words.Plural(p.Online, "is", "are"),
		online, p.Needed)
}

// Sentences adds to String who is missing. subject is what waits for them, such as "Round 12".
func (p *Pause) Sentences(subject string) string {
	if len(p.Missing) == 0 || p.IsFinal() || !p.Until.IsZero() {
		return p.String()
	}

	text := fmt.Sprintf("%s %s is waiting for %s.", p, subject, words.And(words.Names(p.Missing)))
	if p.EarlierStudy != "" {
		text += fmt.Sprintf(" This sum needs the same hospitals as an earlier one in the study %s.", p.EarlierStudy)
	}
	return text
}
