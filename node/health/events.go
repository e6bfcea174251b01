package health

// The events of which a node can notify its operator, by their names in the setting notify_on.
const (
	EventDecision = "decision" // a study awaits a decision
	EventStalled  = "stalled"
	EventResumed  = "resumed"
	EventEnded    = "ended"
	EventCode     = "code" // a roster waits for its code to be confirmed here
)

// Events lists them all.
var Events = []string{EventDecision, EventStalled, EventResumed, EventEnded, EventCode}
