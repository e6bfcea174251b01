package record

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"consilium/internal/node/auditlog"
)

// Kind says what happened.
type Kind string

// The kinds of event. Events of a study have its name and hash.
const (
	Started  Kind = "started"  // the node: Program, Settings, Roster
	Stopped  Kind = "stopped"  // the node, by itself or by a person
	Asked    Kind = "asked"    // a study was proposed: Hospital, Person, Purpose; if it arrives late, also its Roster or a Reason
	Answered Kind = "answered" // by Hospital and Person: Answer, Reason, Shown; of its own yes also Table, Rows, Counts
	Lifted   Kind = "lifted"   // a disclosure rule of this hospital, What, was switched off by Person, for Reason
	Began    Kind = "began"    // a study: Table, Rows, RowsUsed, Counts, Columns
	Cost     Kind = "cost"     // a study with noise may begin: Rho for each patient
	Round    Kind = "round"    // numbers left: Round, Included, What, Values, Sent
	Ended    Kind = "ended"    // a study: Result, or the Reason why there is none
	Missing  Kind = "missing"  // Hospital was offline; no node writes it, since each Round lists who was included
	Refused  Kind = "refused"  // Count messages of Hospital, since the previous such line
	Evidence Kind = "evidence" // Hospital signed a message that no honest hospital signs; What names the file with the proof
	Exported Kind = "exported" // a person exported a receipt
	Removed  Kind = "removed"  // Person deleted the snapshot Table, or the files and results of Study
	Page     Kind = "page"     // Person opened the page, or was refused for Reason
	Torn     Kind = "torn"     // a power cut left half a line, which was cut off
)

var kinds = []Kind{
	Started, Stopped, Asked, Answered, Lifted, Began, Cost, Round, Ended, Missing, Refused, Evidence, Exported, Removed, Page, Torn,
	auditlog.Adopted, auditlog.Restored, auditlog.Members,
}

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
	Counts   *auditlog.Counts `json:"counts,omitempty"`    // the patients behind Rows and RowsUsed
	Columns  int              `json:"columns,omitempty"`   // used by the study
	Rho      float64          `json:"rho,omitempty"`       // what it costs each patient
	Epsilon  float64          `json:"epsilon,omitempty"`   // of the study's Rho so far, at the budget's δ, for people
	Sums     []string         `json:"sums,omitempty"`      // names of the noise that Rho pays for
	Sampled  *Sampled         `json:"sampled,omitempty"`   // what a training by DP-SGD costs beside Rho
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
	Count    int              `json:"count,omitempty"`    // of messages refused, or of members
}

// Sampled describes Gaussian sums over Poisson samples of the patients, from which their curve of Rényi differential privacy follows.
type Sampled struct {
	Steps      int     `json:"steps"`
	Sampling   float64 `json:"sampling"`
	Multiplier float64 `json:"noise_multiplier"`
	Epsilon    float64 `json:"epsilon"` // of the whole study at the budget's δ, for people
}

// A line is an event's JSON object, whose last member is the line's hash:
//
// hash = SHA-256(previous line's hash ‖ SHA-256(body))
//
// Both parts are in hexadecimal, and the body is the line up to hashKey. Because the body is hashed on its own, an export can prove
// that some lines belong to the record while it gives only the digests of the lines between them. Each body ends with a random salt, so
// that nobody confirms a guess of it from its digest, or from a head.
const (
	saltKey = `,"salt":"`
	saltLen = 26 // of rand.Text
	hashKey = `,"sha256":"`
	hashEnd = `"}`
	hashLen = 2 * sha256.Size // in hexadecimal
)

// encode makes an event's line, with its line break.
func (e Event) encode(previous string) (line []byte, hash string, err error) {
	if !slices.Contains(kinds, e.Kind) {
		return nil, "", fmt.Errorf("the record has no event %q", e.Kind)
	}
	object, err := json.Marshal(e.clean())
	if err != nil {
		return nil, "", err
	}
	body := object[:len(object)-1] // without the closing brace, so that the salt and the hash can follow as members
	body = append(body, saltKey+newSalt()+`"`...)
	hash = chain(previous, digest(body))
	return slices.Concat(body, []byte(hashKey+hash+hashEnd+"\n")), hash, nil
}

// newSalt returns 130 random bits.
func newSalt() string { return rand.Text()[:saltLen] }

func chain(previous, bodyDigest string) string { return digest([]byte(previous + bodyDigest)) }

func digest(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// split returns the body and the hash of a line without its line break. A damaged line may have no hash, and the next line is then
// chained to the empty string.
func split(line []byte) (body []byte, hash string) {
	at := len(line) - len(hashKey) - hashLen - len(hashEnd)
	if at < 0 || !bytes.HasPrefix(line[at:], []byte(hashKey)) || !bytes.HasSuffix(line, []byte(hashEnd)) {
		return line, ""
	}
	return line[:at], string(line[at+len(hashKey) : len(line)-len(hashEnd)])
}

// decode reads the event of a line without its break. The line may be from a later version of the program. decode does not check
// the hash.
func decode(line []byte) (e Event, err error) {
	err = json.Unmarshal(line, &e)
	return e.clean(), err
}

// clean makes every text printable.
func (e Event) clean() Event {
	e.Time = e.Time.UTC().Truncate(time.Second)
	for _, text := range []*string{
		&e.Study, &e.Hash, &e.Hospital, &e.Person, &e.Purpose, &e.Answer, &e.Reason, &e.Note, &e.Shown,
		&e.Program, &e.Settings, &e.Roster, &e.Table, &e.What, &e.Result,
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
