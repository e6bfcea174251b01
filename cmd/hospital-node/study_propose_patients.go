package main

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"consilium/internal/base/words"
	"consilium/internal/model/nnetcall"
	"consilium/model/analysis"
	"consilium/model/disclosure"
	"consilium/model/formula"
)

// This file tells a proposer how many patients a study needs and holds back, which would otherwise show only after all have approved.

// patientsPerWeight is the number of training patients that the disclosure rules ask for each weight of a network.
const patientsPerWeight = 3

// describePatients returns those remarks.
func (d *design) describePatients() (remarks []string) {
	if d.asksForOtherTestShare() {
		remarks = append(remarks, fmt.Sprintf("Any test fraction above 0 holds out about a third of each hospital's patients (%v %%), since "+
			"two studies with nearly equal fractions would reveal the patients by whom they differ. 0 holds out nobody.", 100*disclosure.TestShare))
	}
	if d.resolved != nil && d.epsilon == 0 { // differential privacy replaces that rule
		if remark := d.resolved.describeNeed(); remark != "" {
			remarks = append(remarks, remark)
		}
	}
	return remarks
}

// asksForOtherTestShare reports whether the flag or a call has a test fraction that nodes will not follow.
func (d *design) asksForOtherTestShare() bool {
	isOther := func(share float64) bool { return share > 0 && share != disclosure.TestShare }
	return d.given("test-fraction") && isOther(d.testFraction) || slices.ContainsFunc(d.calls(), func(text string) bool {
		call, _ := nnetcall.Read(text)
		share, _ := strconv.ParseFloat(call.Option("test"), 64) // 0 without the option
		return isOther(share)
	})
}

// describeNeed says how many patients the inputs need, or returns "" if this hospital alone has them. It does not know the others' numbers.
func (m *outcomeModel) describeNeed() string {
	q, err := m.ask(m.call.Text)
	if err != nil { // the proposal gives the reason
		return ""
	}
	own := 0
	for _, rows := range m.tables {
		own += q.Uses(rows).Rows
	}

	weights := m.fewestWeights()
	needed := float64(patientsPerWeight * weights)
	if (analysis.Together{q}).HoldsOut() {
		needed = math.Ceil(needed / (1 - disclosure.TestShare))
	}
	if float64(own) >= needed {
		return ""
	}
	return fmt.Sprintf("With %s, the model has at least %d weights, and needs about %d patients at all hospitals together; this one has %d. "+
		"With fewer, the study is refused after all have approved. --without leaves inputs out.",
		words.Count(len(m.inputs()), "input"), weights, int(needed), own)
}

// fewestWeights counts the weights of the regression on the inputs, which remains if a network gives up its hidden units.
func (m *outcomeModel) fewestWeights() int {
	columns := 0
	for _, name := range m.inputs() {
		columns += max(1, len(m.dictionary.Find(name).Levels)-1)
	}

	outcome := m.design.outcomeExpr()
	if outcome.Kind == formula.Call && outcome.Text == "factor" && len(outcome.Args) > 0 {
		outcome = outcome.Args[0]
	}
	if v := m.dictionary.Find(outcome.Text); outcome.Kind == formula.Name && v != nil && len(v.Levels) > 2 {
		return len(v.Levels) * (1 + columns)
	}
	return 1 + columns
}
