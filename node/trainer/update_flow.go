package trainer

import (
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model"
	"consilium/model/analysis/result"
	"consilium/model/curve"
	"consilium/model/table"
	"consilium/protocol"
)

// The short form of consilium.fit, which names inputs and an outcome, leaves out incomplete rows by default. That biases the model unless
// values are missing at random. So the results give the flow of patients: how many rows are used, incomplete, or outside the
// population. The same disclosure rules apply as to the flow of a statistical question. The counts join the first sum of a study.
// With differential privacy they are not summed, and each hospital sees only its own.

// sectionFlow has the sum of the hospitals' flows, as float64.
const sectionFlow = "flow"

// flow counts the rows of a hospital's table.
type flow [flowLength]int64

const (
	flowComplete   = iota
	flowIncomplete // in the population, but without an input or the outcome
	flowOutside    // of the population
	flowWithheld   // 1 if the hospital reports flowOutside as 0, because so few patients would be recognisable
	flowLength
)

// flow counts this hospital's rows, for the variables that the short form reads.
func (t *Trainer) flow() (f flow) {
	rows := t.cfg.table
	if rows == nil || len(t.Inputs) == 0 {
		return f
	}

	f[flowComplete] = int64(t.completeRows(rows))
	f[flowIncomplete] = int64(rows.Rows) - f[flowComplete]
	f[flowOutside] = int64(rows.Excluded)
	if rows.ExcludedPatients < result.MinCount {
		f[flowOutside] = 0
		f[flowWithheld] = 1
	}
	return f
}

// completeRows counts the rows that the short form can use. For any other program those are all.
func (t *Trainer) completeRows(rows *table.Table) int { return t.usableRows(rows, t.options.Missing) }

// usableRows is completeRows for a value of the option missing.
func (t *Trainer) usableRows(rows *table.Table, missing string) (complete int) {
	var columns [][]float64
	for _, name := range t.cfg.variables {
		isNeeded := slices.Contains(t.Inputs, name) && (missing != missingIndicator || rows.Dictionary.Find(name).File != nil)
		// Only the short form has Inputs. Any other program may name an outcome, but handles missing values itself.
		if len(t.Inputs) > 0 && name == t.Outcome || isNeeded {
			columns = append(columns, rows.Columns[name])
		}
	}

	for row := range rows.Rows {
		if !slices.ContainsFunc(columns, func(column []float64) bool { return math.IsNaN(column[row]) }) {
			complete++
		}
	}
	return complete
}

// flowBlock sums the flows in the first round: the one that counts the examples, or that of a validation.
func (p *Plan) flowBlock(s state) block {
	if len(p.Inputs) == 0 || s.step() > 0 && !p.Validate {
		return block{}
	}

	return block{
		length: flowLength,
		encode: func(t *update, v protocol.Vector) error {
			copy(v, t.flow[:])
			return nil
		},
		apply: func(next state, sum protocol.Vector) error {
			counts := make([]float64, len(sum))
			for i, count := range sum {
				counts[i] = float64(count)
				if count < 0 {
					return model.ErrFalseUpdate
				}
			}
			next.setSectionFloats(sectionFlow, counts...)
			return nil
		},
	}
}

// describeFlow says which rows the training leaves out. A count below result.MinCount is hidden, and so is a total that implies it.
func (s state) describeFlow(missing string) (sentences []string) {
	f := s.sectionFloats(sectionFlow)
	if len(f) != flowLength {
		return nil
	}

	if outside := int(f[flowOutside]); outside > 0 {
		count := words.Thousands(outside)
		if f[flowWithheld] > 0 {
			count = "At least " + count
		}
		sentences = append(sentences, count+" rows of the hospitals' tables are outside the study's population.")
	}

	incomplete := int(f[flowIncomplete])
	all := int(f[flowIncomplete] + f[flowComplete])
	switch {
	case incomplete >= result.MinCount:
		sentences = append(sentences,
			fmt.Sprintf("%s of %s rows are left out, because they have missing values or values out of range.",
				words.Thousands(incomplete), words.Thousands(all)),
			"The model describes the complete rows, whose patients may differ from the others.")
	case incomplete > 0:
		sentences = append(sentences,
			fmt.Sprintf("Fewer than %d rows are left out, because they have missing values or values out of range.", result.MinCount))
	}
	if incomplete > 0 && missing == "" {
		sentences = append(sentences, curve.KeepIncomplete)
	}
	return sentences
}

// noteLeftOut records, for this hospital's own results, the rows that its program does not use.
func (t *Trainer) noteLeftOut() {
	if t.cfg.Keep == "" {
		return
	}

	own := curve.LeftOut{Incomplete: int(t.flow()[flowIncomplete]), Unreadable: t.unreadable}
	if rows := t.cfg.table; own.Incomplete > 0 {
		own.Keepable = t.usableRows(rows, missingIndicator) - t.completeRows(rows)
	}
	if err := curve.NoteLeftOut(t.cfg.Keep, own); err != nil {
		t.cfg.Logger.Error("save how many rows this hospital leaves out", "error", err)
	}
}
