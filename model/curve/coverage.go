package curve

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
)

// This file says whom a result describes: who tested it, who missed its training, and which other model there is.

// testers heads the joint figures of a round's model.
func (r Report) testers(round int) string {
	if shown, _ := r.shown(); len(r.Uncovered) > 0 && round == shown.Round {
		return "joint (see below)"
	}

	all := len(r.Hospitals)
	tested := all - len(r.AbsentFromTest(round))
	switch {
	case round == r.Chosen && r.TestedBy > 0:
		tested = r.TestedBy
	case r.Other != nil && round == r.Other.Round && r.Other.TestedBy > 0:
		tested = r.Other.TestedBy
	}

	if tested >= all || tested <= 0 {
		return "all hospitals"
	}
	return fmt.Sprintf("%d of %d hospitals", tested, all)
}

// Underserved returns the hospitals that missed much of the training of the result: a quarter of its rounds, or the last tenth of them,
// in which a model forgets. One or two rounds do not count as that tenth, nor one as that quarter.
func (r Report) Underserved() (hospitals []string) {
	missed := map[string]int{}
	atEnd := map[string]int{}
	for _, a := range r.absences() {
		rounds := max(0, min(a.To, r.Chosen)-a.From+1)
		missed[a.Hospital] += rounds
		if a.To >= r.Chosen {
			atEnd[a.Hospital] += rounds
		}
	}

	for _, h := range r.Hospitals {
		if missed[h] > 1 && 4*missed[h] >= r.Chosen || atEnd[h] > 2 && 10*atEnd[h] >= r.Chosen {
			hospitals = append(hospitals, h)
		}
	}
	return hospitals
}

// NameUnlearned sets Unlearned from UnlearnedNumbers, given the names of all members in the order of the roster. It skips the members
// that are not among Hospitals, since they have no patients.
func (r *Report) NameUnlearned(members []string) {
	r.Unlearned = nil
	for i, name := range members {
		if slices.Contains(r.UnlearnedNumbers, i+1) && slices.Contains(r.Hospitals, name) {
			r.Unlearned = append(r.Unlearned, name)
		}
	}
}

// Omissions names the hospitals that are missing from the training of the result, or from its test. Readers get these sentences
// beside the first figure.
func (r Report) Omissions() (sentences []string) {
	underserved := r.Underserved()
	unlearned := slices.DeleteFunc(slices.Clone(r.Unlearned), func(h string) bool { return slices.Contains(underserved, h) })
	if len(unlearned) > 0 {
		sentences = append(sentences, fmt.Sprintf("The training ended before it had learned enough from %s.", listHospitals(unlearned)))
	}
	if len(underserved) > 0 {
		sentences = append(sentences, fmt.Sprintf("%s missed much of this model's training, so it may serve %s patients worse.",
			listHospitals(underserved), words.Plural(len(underserved), "that hospital's", "those hospitals'")))
	}

	var others []string
	for _, a := range r.absences() {
		if a.From <= r.Chosen && !slices.Contains(underserved, a.Hospital) && !slices.Contains(r.Unlearned, a.Hospital) {
			others = words.Add(others, a.Hospital)
		}
	}
	if len(others) > 0 && !r.isBrief { // which gives their rounds
		sentences = append(sentences, listHospitals(others)+" missed a small part of this model's training.")
	}
	return append(sentences, r.testOmissions()...)
}

// Lacking returns the hospitals that have missed much of the result's training, or its final test.
func (r Report) Lacking() []string {
	return words.Add(nil, slices.Concat(r.Unlearned, r.Underserved(), r.Untested)...)
}

// MissedAll reports whether a hospital was in no round of an ended training, nor in its final test if it has one.
func (r Report) MissedAll(hospital string) bool {
	return r.End != Running && r.Missed(hospital) == r.Round() && (len(r.Metrics) == 0 || slices.Contains(r.Untested, hospital))
}

// Missed returns the number of rounds whose sums lack a hospital.
func (r Report) Missed(hospital string) (rounds int) {
	for _, a := range r.absences() {
		if a.Hospital == hospital {
			rounds += a.To - a.From + 1
		}
	}
	return rounds
}

// testOmissions names the hospitals that have not tested the result. The final figures are a sum of their own, and may lack others than
// the figures of the curve.
func (r Report) testOmissions() (sentences []string) {
	var ofCurve, ofFinal []string
	if shown, isTested := r.shown(); isTested && (shown.Round != r.Chosen || r.TestedBy != len(r.Hospitals)) {
		ofCurve = r.AbsentFromTest(shown.Round)
	}
	if len(r.Final) > 0 {
		ofFinal = r.Untested
	}

	figures, examples := "The joint figures", "test examples"
	if r.Estimated != nil {
		figures, examples = "The figures that were estimated through noise", "patients"
	}
	describe := func(subject string, hospitals []string) {
		if len(hospitals) > 0 {
			sentences = append(sentences, fmt.Sprintf("%s the %s of %s.", subject, examples, listHospitals(hospitals)))
		}
	}
	if len(r.Final) == 0 || slices.Equal(slices.Sorted(slices.Values(ofCurve)), slices.Sorted(slices.Values(ofFinal))) {
		describe(figures+" lack", ofCurve)
		return sentences
	}
	describe("The joint "+words.And(r.Metrics)+words.Plural(len(r.Metrics), " lacks", " lack"), ofCurve)
	describe("The figures of the final test, such as an AUC, lack", ofFinal)
	return sentences
}

// AbsentFromTest returns the hospitals that were away when the model of a round was tested.
func (r Report) AbsentFromTest(round int) []string {
	if round == r.Round() {
		return r.Untested
	}
	return r.Missing(round + 1) // a model is tested in the round that trains from it
}

func listHospitals(hospitals []string) string { return words.And(words.Names(hospitals)) }

// omissionsText has the omissions on a line each.
func (r Report) omissionsText() (text string) {
	for _, sentence := range r.Omissions() {
		text += words.Printable(sentence) + "\n"
	}
	return text
}

// coverageCautions says whether the training was cut short, and what the other model is.
func (r Report) coverageCautions() (sentences []string) {
	if r.Question > 0 { // a program has this among its Warnings
		sentences = append(sentences, r.CutShort()...)
	}
	if r.Other == nil {
		return sentences
	}
	if r.belowAnswer {
		return append(sentences, fmt.Sprintf("Another model, of round %d, is stored too: --verbose has its figures.", r.Other.Round))
	}
	return append(sentences, r.describeOther()...)
}

func (r Report) describeOther() []string {
	origin := "is the best of those that the most hospitals tested"
	if r.ByFullest {
		origin = "is the choice of the hospitals that were present"
	}
	return []string{fmt.Sprintf("The other model, of round %d, %s. It is stored too.", r.Other.Round, origin),
		"Joint figures of different hospitals cannot be compared."}
}

// otherFigures is figures for the model that is not the result.
func (r Report) otherFigures() (caption string, rows [][]string) {
	if r.Other == nil {
		return "", nil
	}

	r.Final = nil // measured for the result only
	return fmt.Sprintf("The other model, of round %d", r.Other.Round), r.figureRows(At(r.Points, r.Other.Round))
}

func (r Report) otherText() string {
	var b strings.Builder
	if caption, rows := r.otherFigures(); rows != nil {
		writeTable(&b, caption, rows)
	}
	return b.String()
}
