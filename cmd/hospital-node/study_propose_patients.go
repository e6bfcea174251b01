package main

import (
	"fmt"
	"slices"
	"strconv"

	"consilium/model/disclosure"
	"consilium/model/nnetcall"
	"consilium/model/outcome"
)

// This file tells a proposer how many patients a study needs and holds back, which would otherwise show only after all have approved.

// describePatients returns those remarks. m is the model of --outcome, or nil.
func (d *design) describePatients(m *outcome.Model) (remarks []string) {
	if d.asksForOtherTestShare() {
		remarks = append(remarks, fmt.Sprintf("Any test fraction above 0 holds out about a third of each hospital's patients (%v %%), since "+
			"two studies with nearly equal fractions would reveal the patients by whom they differ. 0 holds out nobody.", 100*disclosure.TestShare))
	}
	if m != nil && d.epsilon == 0 { // differential privacy replaces that rule
		if remark := m.DescribeNeed(); remark != "" {
			remarks = append(remarks, remark)
		}
	}
	return remarks
}

// asksForOtherTestShare reports whether the flag or a call has a test fraction that nodes will not follow.
func (d *design) asksForOtherTestShare() bool {
	isOther := func(share float64) bool { return share > 0 && share != disclosure.TestShare }
	return d.given("test-fraction") && isOther(d.testFraction) || slices.ContainsFunc(d.request().Calls(), func(text string) bool {
		call, _ := nnetcall.Read(text)
		share, _ := strconv.ParseFloat(call.Option("test"), 64) // 0 without the option
		return isOther(share)
	})
}
