package record

import (
	"slices"
	"strings"
	"time"
	"unicode"
)

// Kind says what happened.
type Kind string

// Event is one line of the record. It never contains a cell of a table, an update or a key. A caller that copies an error into
// Reason has to make sure that the error quotes none. Append shortens each text to one printable line of at most 200 characters.
type Event struct {
	Time     time.Time        `json:"time"` // set by Append when zero; UTC, whole seconds
	Kind     Kind             `json:"event"`
	Study    string           `json:"study,omitempty"`    // its name
	Hash     string           `json:"hash,omitempty"`     // of the study with the files beside it
	Hospital string           `json:"hospital,omitempty"` // that proposed, answered, is missing or was refused
	Person   string           `json:"person,omitempty"`
	Purpose  string           `json:"purpose,omitempty"`
	Answer   string           `json:"answer,omitempty"`    // yes or no
	Reason   string           `json:"reason,omitempty"`    // of a no, of a round without a sum, or of an end without results
	Follows  bool             `json:"follows,omitempty"`   // of a no: no person there said so; of an end: Reason is known to all members
	Reveals  []string         `json:"reveals,omitempty"`   // hospitals whose own totals the study shows; of a yes: it accepts that by name
	Shown    string           `json:"shown,omitempty"`     // SHA-256 of the text that the person read before answering
	Program  string           `json:"program,omitempty"`   // version
	Settings string           `json:"settings,omitempty"`  // hash
	Roster   string           `json:"roster,omitempty"`    // hash
	Table    string           `json:"table,omitempty"`     // SHA-256 of this hospital's table
	Rows     int              `json:"rows,omitempty"`      // of the table
	RowsUsed int              `json:"rows_used,omitempty"` // by the study
	Counts   *Counts          `json:"counts,omitempty"`    // the patients behind Rows and RowsUsed
	Columns  int              `json:"columns,omitempty"`   // used by the study
	Rho      float64          `json:"rho,omitempty"`       // what it costs each patient
	Epsilon  float64          `json:"epsilon,omitempty"`   // of the study's Rho so far, at the budget's δ, for people
	Charge   Charge           `json:"charge,omitempty"`    // what Rho is for; none up to release 0.18.0
	Run      string           `json:"run,omitempty"`       // of the study on one table, which pays; none: any
	Step     int              `json:"step,omitempty"`      // of that run
	Sums     []string         `json:"sums,omitempty"`      // names of the noise that Rho pays for
	Mark     string           `json:"mark,omitempty"`      // keyed hashes by which a restored home recognises the study's table
	Sampled  *Sampled         `json:"sampled,omitempty"`   // what a training by DP-SGD costs beside Rho
	Examples int              `json:"examples,omitempty"`  // the most that one patient has, as a person has stated
	Reserved float64          `json:"reserved,omitempty"`  // the ρ that a training of Hospital may pay in its steps, until it ends
	Cohorts  []int            `json:"cohorts,omitempty"`   // of patients, whose budgets are spent; none: all so far
	From     int              `json:"from,omitempty"`      // the earliest of Cohorts whose patients the study uses; 0: the first
	Before   string           `json:"before,omitempty"`    // SHA-256 of a table that stands for the patients before a new cohort
	Previous string           `json:"previous,omitempty"`  // in a restored home, one that does so if a recalled study turns out to need it
	Round    *uint64          `json:"round,omitempty"`
	Included []string         `json:"included,omitempty"` // hospitals in the sum; empty if no sum was revealed
	Helpers  []string         `json:"helpers,omitempty"`  // members without patients who have helped to compute it
	What     string           `json:"what,omitempty"`     // the numbers, for people: "row count, means and spreads"; or the disclosure rule
	Values   int              `json:"values,omitempty"`   // protected numbers that left
	Records  bool             `json:"records,omitempty"`  // those numbers are secret shares of patients' records
	Sent     map[string]int64 `json:"sent,omitempty"`     // bytes to each hospital
	Result   string           `json:"result,omitempty"`   // hash
	Salted   bool             `json:"salted,omitempty"`   // Result is salted with a secret of the participants, and so the same in their exports
	Note     string           `json:"note,omitempty"`     // a person's own file number; it leaves this hospital only with a receipt
	Count    int              `json:"count,omitempty"`    // of messages refused, of members, or of the rounds that an outline has folded

	// Nominations has keyed hashes of the table's texts that an approver has agreed to publish. An empty list is kept.
	Nominations []string `json:"nominations,omitzero"`
}

// Sampled describes Gaussian sums over Poisson samples of the patients, from which their curve of Rényi differential privacy follows.
type Sampled struct {
	Steps      int     `json:"steps"`
	Sampling   float64 `json:"sampling"`
	Multiplier float64 `json:"noise_multiplier"`
	Epsilon    float64 `json:"epsilon"` // of the whole study at the budget's δ, for people

	PerExample bool `json:"per_example,omitempty"` // a script's examples have taken the place of patients
}

// Clean makes every text printable.
func (e Event) Clean() Event {
	e.Time = e.Time.UTC().Truncate(time.Second)
	for _, text := range []*string{
		&e.Study, &e.Hash, &e.Hospital, &e.Person, &e.Purpose, &e.Answer, &e.Reason, &e.Note, &e.Shown,
		&e.Program, &e.Settings, &e.Roster, &e.Table, &e.Before, &e.What, &e.Result,
	} {
		*text = Line(*text)
	}
	for _, names := range []*[]string{&e.Included, &e.Reveals, &e.Helpers} {
		*names = slices.Clone(*names)
		for i, name := range *names {
			(*names)[i] = Line(name)
		}
	}
	var sent map[string]int64
	for name, size := range e.Sent {
		if sent == nil {
			sent = map[string]int64{}
		}
		sent[Line(name)] += size
	}
	e.Sent = sent
	return e
}

// maxCharacters limits each text of an event.
const maxCharacters = 200

// Line makes a text one printable line of at most 200 characters. A character that cannot be shown becomes a space, and an
// ellipsis marks a cut.
func Line(text string) string {
	text = strings.Map(func(c rune) rune {
		if unicode.IsPrint(c) && c != unicode.ReplacementChar {
			return c
		}
		return ' '
	}, text)
	text = strings.Join(strings.Fields(text), " ")
	if characters := []rune(text); len(characters) > maxCharacters {
		return string(characters[:maxCharacters-1]) + "…"
	}
	return text
}
