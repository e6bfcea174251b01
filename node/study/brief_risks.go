package study

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/nnetcall"
	"consilium/node/study/defaults"
	"consilium/protocol"
)

// topic is one of the general risks, the gravest first.
type topic int

const (
	ofPatients   topic = iota // one member can learn about single patients
	ofAbsence                 // one member can learn an absent hospital's totals
	ofCoalitions              // several can learn a hospital's totals
	special                   // to this study, and so not among the general risks
)

// riskRule says what becomes of the entries of Brief.Possible that contain a text.
type riskRule struct {
	text   string
	topic  topic
	short  string // replaces the entry; "" keeps it, and omitted drops it
	remedy string
}

const (
	omitted          = "-"
	nearNeedsConsent = "You can withhold your consent if an earlier study used nearly the same patients. That stops only accidents."
	needsTrust       = "Approve only if you trust your partners."
)

// riskRules returns the rules for a study's reader. An entry without a rule counts as special, so a new risk is never lost.
func (s *Study) riskRules(m Members, proposer string) []riskRule {
	absent, ofProposer := m.Self, omitted
	if s.isHelper(m) {
		absent = "a hospital"
	}
	if m.Self == proposer {
		ofProposer = ""
	}
	_, all := s.smallestSetRange(m.Thresholds)
	byNoise := s.remedyByNoise(m, proposer)

	rules := []riskRule{
		{noPrivacyRisk, ofPatients, "From the totals, any member may reconstruct a patient's whole record, above all an unusual one.", byNoise},
		{standOutRisk, ofPatients, omitted, byNoise},
		{simplifyRisk, ofPatients, omitted, byNoise},
		{"chose the model's first weights", ofPatients, "", byNoise},
		{"chose the model's weights", ofPatients, "", needsTrust},
		{"cheats in its own numbers", ofPatients, "", needsTrust},
		{"compares the exact results", ofPatients, "", nearNeedsConsent},
		{"protects each row", ofPatients, "", "If patients have several rows, your data team can name that column."},
		{absenceRisk, ofAbsence, "If " + absent + " misses a round, any member can estimate its totals, often almost exactly, and " +
			"perhaps a patient's outcome.", fmt.Sprintf("%s can make the study wait for all (smallest_set = %d).", proposer, all)},
		{carryRisk, special, "Comparing two networks of this study can also reveal an absent hospital's totals.\n" +
			"The line carry = false prevents that.", ""},
		{leftOutRisk, special, ofProposer, ""},
		{mergedRisk, special, ofProposer, ""},
		{"must not side with any", ofCoalitions, "", ""},
	}

	for _, text := range append([]string{timingRisk}, uncoveredByNoise...) { // no decision of the reader's can change these
		rules = append(rules, riskRule{text, special, omitted, ""})
	}
	if len(m.Others) == 1 { // nobody can collude, and describeCoalition has the sentence on cheating
		return rules
	}

	byKeys := s.remedyForCoalitions(m, proposer)
	noise := describeNoiseCoalition(max(1, s.Colluders), s.exposure(m).smallestCoalition())
	for _, text := range slices.Concat([]string{"combine their secret shares"}, s.describeCoalition(m), noise) {
		rules = append(rules, riskRule{text, ofCoalitions, "", byKeys})
	}
	return rules
}

// condenseRisks divides Brief.Possible into the general risks, each with its remedies on further lines, and those that are special.
func (s *Study) condenseRisks(m Members, proposer string, possible []string) (general, particular []string) {
	var byTopic [special + 1][]string
	rules := s.riskRules(m, proposer)
	for _, entry := range possible {
		matches := slices.DeleteFunc(slices.Clone(rules), func(r riskRule) bool { return !strings.Contains(entry, r.text) })
		if len(matches) == 0 {
			matches = []riskRule{{topic: special}}
		}

		for _, r := range matches {
			if r.short == omitted {
				continue
			}
			lines := words.Add(byTopic[r.topic], cmp.Or(r.short, entry))
			if r.remedy != "" { // it follows the last sentence to which it applies
				lines = append(slices.DeleteFunc(lines, func(line string) bool { return line == r.remedy }), r.remedy)
			}
			byTopic[r.topic] = lines
		}
	}

	for _, lines := range byTopic[:special] {
		if lines != nil {
			general = append(general, strings.Join(lines, "\n"))
		}
	}
	return general, byTopic[special]
}

// remedyByNoise offers differential privacy, if the study could have it.
func (s *Study) remedyByNoise(m Members, proposer string) string {
	trial := *s
	trial.Privacy = &Privacy{Epsilon: 3}

	isPossible := false
	switch s.Kind() {
	case Task:
		_, err := trial.Program(m.Thresholds)
		isPossible = err == nil
	case Program:
		_, err := trial.ExternalPlan(m.Thresholds)
		isPossible = err == nil && s.Variables() != nil
	case Questions:
		isPossible = len(s.Helpers) == 0 && len(s.Questions()) == 1 && trial.canTrainPrivately(s.Questions()[0].Text)
	}

	if !isPossible {
		return "Only differential privacy prevents that, and this study cannot have it as it stands."
	}
	return proposer + " can prevent that by differential privacy (--privacy), at a cost in accuracy."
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

// remedyForCoalitions names the first keys with which it would take more hospitals to harm the reader's.
func (s *Study) remedyForCoalitions(m Members, proposer string) string {
	if s.Kind().OnShares() {
		return needsTrust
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
			return fmt.Sprintf("%s can raise that to %s hospitals (%s).", proposer, words.Number(needed), strings.Join(keys, ", "))
		}
	}

	switch {
	case harmful >= s.WithPatients(m.Thresholds.Parties)-1: // all others can subtract their own numbers from any total
		return "No setting prevents that."
	case harmful == e.Threshold && s.Scheme == protocol.SchemePaillier:
		return "Under Paillier, no setting prevents that."
	}
	return needsTrust
}
