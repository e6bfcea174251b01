package study

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/nnetcall"
	"consilium/node/study/defaults"
	"consilium/protocol"
)

// Risk is something that others could work out in spite of a study's protection.
type Risk struct {
	Topic  Topic
	Long   string // for the whole text of an approval
	Short  string // for its first screen, or empty if the risk is left out there
	Remedy string // one that works for this study and these members, or empty
}

func (r Risk) String() string { return r.Long }

// Topic says where the first screen has a risk. The general topics come first, in order of gravity.
type Topic int

const (
	ofPatients   Topic = iota // one member can learn about single patients
	ofAbsence                 // one member can learn an absent hospital's totals
	ofCoalitions              // several can learn a hospital's totals
	special                   // to this study
	beyondNoise               // what epsilon does not cover
)

const needsTrust = "Approve only if you trust your partners."

// newRisk returns a risk whose text is short enough for the first screen.
func newRisk(topic Topic, text, remedy string) Risk { return Risk{topic, text, text, remedy} }

// caution adds risks that are special to the study.
func (b *Brief) caution(texts ...string) {
	for _, text := range texts {
		b.Risks = append(b.Risks, newRisk(special, text, ""))
	}
}

// Possible returns the long texts of all risks.
func (b Brief) Possible() (texts []string) {
	for _, r := range b.Risks {
		texts = append(texts, r.Long)
	}
	return texts
}

// condense returns the short texts on a topic. A remedy follows the last of those to which it applies.
func (b Brief) condense(topic Topic) (lines []string) {
	for _, r := range b.Risks {
		if r.Topic != topic || r.Short == "" {
			continue
		}
		lines = words.Add(lines, r.Short)
		if r.Remedy != "" {
			lines = append(slices.DeleteFunc(lines, func(line string) bool { return line == r.Remedy }), r.Remedy)
		}
	}
	return lines
}

// remedyByNoise offers differential privacy, if the study could have it.
func (s *Study) remedyByNoise(m Members) string {
	trial := *s
	trial.Privacy = &Privacy{Epsilon: 3}

	isPossible := false
	switch s.Kind() {
	case Task:
		_, err := trial.Program(m.Thresholds)
		isPossible = err == nil
	case Program:
		_, err := trial.ExternalPlan(m.Thresholds)
		isPossible = err == nil && (s.Variables() != nil || trial.ProtectsExamples())
	case Questions:
		isPossible = len(s.Questions()) == 1 && trial.canTrainPrivately(s.Questions()[0].Text)
	}

	if !isPossible {
		return "Only differential privacy prevents that, and this study cannot have it as it stands."
	}
	return m.Proposer + " can prevent that by differential privacy (--privacy), at a cost in accuracy."
}

// canTrainPrivately reports whether a study with [privacy] could train a network. With --privacy, --outcome writes another call.
func (s *Study) canTrainPrivately(question string) bool {
	if call, _ := nnetcall.Read(question); call.IsGenerated() {
		return call.Outcome.Text != "Surv"
	}
	context := s.analysisContext(s.Variables())
	context.Carry = false // only a proposal without noise gets that key
	_, err := analysis.Ask(question, context)
	return err == nil
}

// remedyForCoalitions finds the first keys with which it would take more hospitals to harm the reader's. The remedy is for lay readers,
// and how is a sentence with those keys, or empty.
func (s *Study) remedyForCoalitions(m Members) (remedy, how string) {
	if s.Kind().OnShares() {
		return needsTrust, ""
	}

	e := s.exposure(m)
	harmful := e.smallestCoalition()
	if s.Samples() { // one more than the noise allows for can subtract their own
		harmful = min(harmful, max(1, s.Colluders)+1)
	}

	_, all := s.smallestSetRange(m.Thresholds)
	for _, c := range []struct{ waits, resists, isStrict bool }{
		{false, true, false}, {false, true, true}, {true, false, false}, {true, true, false}, // by their cost in dropouts
	} {
		trial := *s
		var keys []string
		if c.waits {
			trial.SmallestSet = all
			keys = append(keys, fmt.Sprintf("smallest_set = %d", all))
		}
		if c.resists {
			trial.Colluders = harmful
			keys = append(keys, fmt.Sprintf("colluders = %d", harmful))
		}
		if c.resists && s.lineOf("packing") == 0 { // Settle has derived it from the colluders
			trial.Packing = 0
		}
		if c.isStrict {
			trial.Quorum = defaults.StrictQuorum
			keys = append(keys, fmt.Sprintf("quorum = %q", trial.Quorum))
		}

		if _, err := trial.Settle(m.Thresholds); err != nil || s.Samples() && trial.Colluders < harmful {
			continue
		}
		if needed := trial.exposure(m).smallestCoalition(); needed > harmful {
			if s.Samples() {
				needed = harmful + 1
			}
			remedy = fmt.Sprintf("%s can raise that from %s to %s", m.Proposer, words.Number(harmful), words.Number(needed))
			return remedy + ".", remedy + " (" + strings.Join(keys, ", ") + ")."
		}
	}

	switch {
	case harmful >= s.WithPatients(m.Thresholds.Parties)-1: // all others can subtract their own numbers from any total
		return "No setting prevents that.", ""
	case harmful == e.Threshold && s.Scheme == protocol.SchemePaillier:
		return "Under Paillier, no setting prevents that.", ""
	}
	return needsTrust, ""
}
