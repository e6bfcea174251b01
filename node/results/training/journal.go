package training

import (
	"bytes"
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/model/curve"
)

// journalFile, in the folder of a study, has a line for each entry. It is not synced: a crash may cost the last points of this
// hospital's own curve, on which nothing depends.
const journalFile = "here.jsonl"

// entry is one thing that a hospital has observed.
type entry struct {
	Hospital string `json:"hospital"`
	Question int    `json:"question,omitempty"`

	Point  *curve.Point       `json:"point,omitempty"`  // of the joint model on the hospital's own test examples
	Alone  map[string]float64 `json:"alone,omitempty"`  // of a model that learned at the hospital alone
	Copy   *curve.Own         `json:"copy,omitempty"`   // likewise, once the training has finished
	Due    bool               `json:"due,omitempty"`    // a finished classifier is to get a Copy
	Reason string             `json:"reason,omitempty"` // why the hospital was missing from Round
	Round  int                `json:"round,omitempty"`  // of the training; release 0.3.0 guessed its reasons, and noted none
}

// journal holds what only this hospital knows about the trainings of a study.
type journal struct {
	own    map[int]curve.Own  // by question
	causes []curve.Cause      // in the order in which they began
	alone  map[string]float64 // of the first network that has these metrics
	copy   *entry             // nil until a program or a network has been trained alone, or has failed to
	isDue  bool               // see entry.Due
}

// readJournal skips lines that a crash has torn.
func readJournal(dir string) (*journal, error) {
	j := &journal{own: map[int]curve.Own{}}
	text, err := durable.ReadFile(filepath.Join(dir, journalFile))
	for line := range bytes.Lines(text) {
		var e entry
		if json.Unmarshal(line, &e) == nil {
			j.add(e)
		}
	}
	return j, err
}

// add reports whether an entry is new. A round that is repeated evaluates the same model again.
func (j *journal) add(e entry) bool {
	switch {
	case e.Reason != "":
		return e.Round > 0 && j.addCause(e)
	case e.Alone != nil:
		j.alone = e.Alone
	case e.Copy != nil:
		j.copy = &e
	case e.Due && !j.isDue:
		j.isDue = true
	case e.Point != nil:
		return j.addPoint(e)
	default:
		return false
	}
	return true
}

// addPoint reports whether the entry's round is new. It may be an earlier one: see [Source.AddOwnFigures].
func (j *journal) addPoint(e entry) bool {
	points := j.own[e.Question].Points
	at, found := slices.BinarySearchFunc(points, e.Point.Round, func(p curve.Point, round int) int { return p.Round - round })
	if found {
		return false
	}

	if at < len(points) { // clones of the journal share the array
		points = slices.Clone(points)
	}
	j.own[e.Question] = curve.Own{Hospital: e.Hospital, Points: slices.Insert(points, at, *e.Point)}
	return true
}

// addCause extends the hospital's latest run of missed rounds if the entry continues it with the same reason, and otherwise begins a
// run. It reports whether the entry is new.
func (j *journal) addCause(e entry) bool {
	for i, c := range slices.Backward(j.causes) {
		switch {
		case c.Hospital != e.Hospital:
			continue
		case e.Round <= c.To:
			return false
		case e.Round == c.To+1 && e.Reason == c.Reason:
			j.causes[i].To = e.Round
			return true
		}
		break
	}

	j.causes = append(j.causes, curve.Cause{Hospital: e.Hospital, From: e.Round, To: e.Round, Reason: e.Reason})
	return true
}

// clone returns a journal that later entries do not change.
func (j *journal) clone() *journal {
	return &journal{maps.Clone(j.own), slices.Clone(j.causes), j.alone, j.copy, j.isDue}
}

// complete adds to a report what this hospital knows. It is called once for each training, in their order.
func (j *journal) complete(r *curve.Report) {
	r.Own = []curve.Own{}
	own, known := j.own[r.Question]
	hasCopy := j.copy != nil && j.copy.Question == r.Question
	if !known && hasCopy && r.Question > 0 { // this hospital has missed every round
		own.Hospital = j.copy.Hospital
		known = true
	}

	// The baseline goes to the first classifier, or to a network without test patients, and is then used up.
	hasBaseline := r.Question > 0 && slices.Contains(r.Metrics, "accuracy") || r.Estimated != nil
	if known {
		own.Points = slices.DeleteFunc(slices.Clone(own.Points), func(p curve.Point) bool { return p.Round > r.Round() })
		if hasBaseline {
			own.Alone, j.alone = j.alone, nil
		}
		r.Own = append(r.Own, own)
		if hasCopy {
			r.SetAlone(0, *j.copy.Copy)
		}
	}

	r.AwaitsAlone = r.AwaitsAlone && j.copy == nil && len(r.Own) > 0 // a member without test examples has nothing to compare
	if hasBaseline {
		r.AwaitsAlone = j.isDue && j.copy == nil && r.End != curve.Running
		j.isDue = false
	}

	r.JudgeOwn()
	r.Explain(j.causes)
}

// appendEntry adds an entry to the journal. It writes a newline first, which closes any line that a crash has torn.
func appendEntry(dir string, e entry) error {
	line, err := json.Marshal(e)
	if err != nil {
		return err
	}

	return durable.AppendFile(filepath.Join(dir, journalFile), append([]byte{'\n'}, line...), 0)
}
