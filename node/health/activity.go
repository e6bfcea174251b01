package health

// ActivityCode says what kind of sentence describes an open study.
type ActivityCode string

// The codes, as they appear in JSON.
const (
	InRound   ActivityCode = "round" // a round is under way here
	Otherwise ActivityCode = "other" // the study has not started, is paused, or counts no rounds
)

// Activity is the field "activity" of `study list --json`. It spares programs the parsing of the sentence in "now".
type Activity struct {
	Code    ActivityCode `json:"code"`
	Waiting []string     `json:"waiting,omitempty"` // the hospitals that hold up the round
}
