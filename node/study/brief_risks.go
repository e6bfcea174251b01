package study

import (
	"slices"
	"strings"
)

// gravity orders the risks of a study, the gravest first.
type gravity int

const (
	ofAnyPatient    gravity = iota // one member can learn about ordinary patients
	ofSomePatients                 // one member can learn about unusual patients
	ofOwnTotals                    // one member can learn a hospital's totals
	ofCoalitions                   // and whatever has no summary
	ofProposersData                // the study's own text says something about the proposer's patients
)

// riskSummaries has a line for each risk in the longer entries of Brief.Possible. An entry gets the lines of all rows whose text it
// contains. A row without a line only ranks its entry.
var riskSummaries = []struct {
	text    string
	gravity gravity
	line    string
}{
	{"A malicious program", ofAnyPatient, ""},
	{noPrivacyRisk, ofAnyPatient, "Other members may reconstruct the data of single patients: this training has no differential privacy."},
	{"make a result describe one patient", ofAnyPatient, ""},
	{"learn something about single patients", ofSomePatients, ""},
	{"protects each row, and not each person", ofSomePatients, ""},
	{standOutRisk, ofSomePatients, "Any member could work out the whole record of a patient who stands out from the others."},
	{byReplacing, ofSomePatients, "A missing or invalid value is replaced, and that can make its patient stand out."},
	{meanRisk, ofSomePatients, "If very few patients lack an item, any member can work out their whole records."},
	{meanRisk, ofOwnTotals, "If a hospital lacks an item altogether, any member can work out its totals."},
	{simplifyRisk, ofSomePatients, "Any member could work out the whole record of a patient with a rare answer."},
	{absenceRisk, ofOwnTotals, "If a hospital misses a round, any member can estimate its totals, often almost exactly."},
	{exactAbsenceRisk, ofOwnTotals, "Those totals can show the outcome of a single patient there."},
	{carryRisk, ofOwnTotals, "Comparing two networks of this study can also reveal an absent hospital's totals."},
	{"One party made the encryption key", ofOwnTotals, ""},
	{leftOutRisk, ofProposersData, "The items that the proposer left out may show how they are related among its patients."},
	{mergedRisk, ofProposersData, "The answers that the proposer merged show which are common, or go together, among its patients."},
}

// Risks returns Possible in short: a line for each risk, the gravest first. An entry that has no summary stays as it is, so a new risk is
// never lost. isShortened reports that Possible has further details.
func (b Brief) Risks() (lines []string, isShortened bool) {
	var byGravity [ofProposersData + 1][]string
	for _, entry := range b.Possible {
		rank, isSummarised := ofCoalitions, false
		for _, s := range riskSummaries {
			switch {
			case !strings.Contains(entry, s.text):
			case s.line == "":
				rank = s.gravity
			default:
				byGravity[s.gravity] = append(byGravity[s.gravity], s.line)
				isSummarised = true
			}
		}

		if !isSummarised {
			byGravity[rank] = append(byGravity[rank], entry)
		}
		isShortened = isShortened || isSummarised
	}
	return slices.Concat(byGravity[:]...), isShortened
}
