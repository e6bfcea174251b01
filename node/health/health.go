// Package health describes whether a study makes progress at one hospital, why it has paused, and who delays it. The status, the page,
// `doctor`, the log and the metrics all show these same values. It also keeps the warnings about the node as a whole.
package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
)

// Stage is how far a study has come at this hospital.
type Stage string

// The stages of a study that this hospital has approved.
const (
	Approved Stage = "approved" // it has not started here
	Starting Stage = "starting" // the node fetches its files and reads the table
	Running  Stage = "running"
	Waiting  Stage = "waiting" // it has started, and is stalled or has failed here
	Over     Stage = "over"
)

// Reason says why a hospital is awaited.
type Reason string

// The reasons, as they appear in JSON and in the labels of metrics.
const (
	Offline      Reason = "offline"
	Failing      Reason = "failing"
	Incompatible Reason = "incompatible"
	Unapproved   Reason = "unapproved"
	Training     Reason = "training"
	Silent       Reason = "silent"
	Lost         Reason = "lost"
)

var explanations = map[Reason]string{
	Offline:      "is not connected",
	Failing:      "is connected, but cannot compute",
	Incompatible: "runs a version that computes the study differently",
	Unapproved:   "has not approved the study",
	Training:     "is still training",
	Silent:       "is connected, but its part has not arrived",
	Lost:         "has lost its secret shares of this round",
}

// Report is the field "health" of `status --json` and `study list --json`. It is never modified once it has been handed out.
type Report struct {
	Study        string            `json:"study"`
	Stage        Stage             `json:"stage"`
	LastSum      time.Time         `json:"last_sum,omitzero"`      // on secret shares, the last finished step
	StalledSince time.Time         `json:"stalled_since,omitzero"` // zero while the study advances, however slowly
	Awaited      map[string]Reason `json:"awaited,omitempty"`      // by hospital
	Failing      []string          `json:"failing,omitempty"`      // hospitals that report that they cannot compute, awaited or not
	Failure      string            `json:"failure,omitempty"`      // this node's own error, which must not leave the hospital
	Retry        string            `json:"retry,omitempty"`        // sentences on when a program with that failure is started again
	LeftOut      string            `json:"left_out,omitempty"`     // see [Lag.LeftOutHere]
	LastSums     map[string]Sum    `json:"last_sums,omitempty"`    // by hospital, the last that included its update

	// StartsBy is when a private training that waits for hospitals in Awaited starts without them.
	StartsBy time.Time `json:"starts_by,omitzero"`
	// NoUpdateSince is set while this hospital follows the rounds but fails to compute its updates, as when its program crashes.
	NoUpdateSince time.Time `json:"no_update_since,omitzero"`
}

// Sum identifies a sum that this hospital has seen.
type Sum struct {
	At            time.Time `json:"at"`
	TrainingRound int       `json:"training_round,omitempty"` // 0 if it is not known
}

// IsStalled reports whether the study stands still at this hospital. r may be nil.
func (r *Report) IsStalled() bool { return r != nil && !r.StalledSince.IsZero() }

// IsFailingHere reports whether this hospital follows the study but has no updates. r may be nil.
func (r *Report) IsFailingHere() bool { return r != nil && !r.NoUpdateSince.IsZero() }

// Absent returns the awaited hospitals that are offline. The round waits for them, whether or not a deadline will end that. r may be nil.
func (r *Report) Absent() (names []string) {
	if r == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.Awaited)), func(name string) bool { return r.Awaited[name] != Offline })
}

// Age returns "The last sum was 4 minutes ago."
func (r *Report) Age(now time.Time) string {
	if r.LastSum.IsZero() {
		return "There has been no sum yet."
	}
	return "The last sum was " + words.SpokenDuration(now.Sub(r.LastSum).Seconds()) + " ago."
}

// maxExplained limits the sentences of Reasons, since a large federation may await dozens of hospitals.
const maxExplained = 5

// Reasons returns a sentence about each awaited hospital, such as "Chur is still training."
func (r *Report) Reasons() (sentences []string) {
	for i, name := range slices.Sorted(maps.Keys(r.Awaited)) {
		if i == maxExplained {
			return append(sentences, fmt.Sprintf("The study waits for %d more.", len(r.Awaited)-i))
		}
		sentences = append(sentences, fmt.Sprintf("%s %s.", words.Name(name), explanations[r.Awaited[name]]))
	}
	if !r.StartsBy.IsZero() {
		sentences = append(sentences, DescribeWait(slices.Sorted(maps.Keys(r.Awaited)), r.StartsBy))
	}
	return sentences
}

// Predicate completes a sentence that begins with a study that is not stalled, as in "is waiting for Dresden".
func (r *Report) Predicate() string {
	if absent := r.Absent(); len(absent) > 0 {
		return "is waiting for " + words.And(words.Names(absent))
	}
	return "is " + string(r.Stage)
}

// Summary joins Age and Reasons, and says so if this hospital's own updates are failing.
func (r *Report) Summary(now time.Time) string {
	text := strings.Join(append([]string{r.Age(now)}, r.Reasons()...), " ")
	if r.IsFailingHere() {
		text += " This hospital cannot compute its own part at present."
	}
	return text
}

// WithRetry appends Retry, if there is one, to the text of a failure. r may be nil.
func (r *Report) WithRetry(failure string) string {
	if r == nil || r.Retry == "" {
		return failure
	}
	return strings.TrimSuffix(failure, ".") + ". " + r.Retry
}

// Problem describes a stalled study for an operator, with the next step. It returns "" for any other, and r may be nil.
func (r *Report) Problem(now time.Time) string {
	switch {
	case !r.IsStalled():
		return ""
	case r.Failure != "":
		return fmt.Sprintf("this hospital cannot take part in study %s, and keeps trying: %s", r.Study, r.WithRetry(r.Failure))
	}

	state := "is stalled"
	if r.Stage == Approved {
		state = "is approved, but cannot start"
	}
	next := "Ask for the output of `hospital-node doctor` there"
	if len(r.Awaited) == 0 {
		next = "This node's log may say why"
	}
	if slices.Contains(slices.Collect(maps.Values(r.Awaited)), Lost) {
		next = "`hospital-node study list` shows the way out"
	}
	return fmt.Sprintf("study %s %s. %s %s", r.Study, state, r.Summary(now), next)
}
