package curve

import (
	"fmt"

	"consilium/internal/base/words"
)

// This file says whom a result describes: who tested it, who missed its training, and which other model there is.

// testers heads the joint figures of a round's model.
func (r Report) testers(round int) string {
	if shown, _ := r.shown(); len(r.Uncovered) > 0 && round == shown.Round {
		return "joint (see below)"
	}

	all := len(r.Hospitals)
	tested := all - len(r.Missing(round+1)) // a model is tested in the round that trains from it
	switch {
	case round == r.Chosen && r.TestedBy > 0:
		tested = r.TestedBy
	case r.Other != nil && round == r.Other.Round && r.Other.TestedBy > 0:
		tested = r.Other.TestedBy
	case round == r.Round():
		tested = all - len(r.Untested)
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

// coverageCautions warns of the hospitals that the result may not serve, and says what the other model is.
func (r Report) coverageCautions() (sentences []string) {
	if names := words.Names(r.Underserved()); len(names) > 0 {
		sentences = append(sentences, fmt.Sprintf("%s missed much of this model's training, so it may serve %s patients worse.",
			words.And(names), words.Plural(len(names), "that hospital's", "those hospitals'")))
	}
	if len(r.Final) > 0 && len(r.Untested) > 0 {
		sentences = append(sentences, fmt.Sprintf("The auc lacks the test examples of %s.", words.And(words.Names(r.Untested))))
	}
	if r.Question > 0 { // a program has this among its Warnings
		sentences = append(sentences, r.CutShort()...)
	}
	if r.Other == nil {
		return sentences
	}

	origin := "is the best of those that the most hospitals tested"
	if r.ByFullest {
		origin = "is the choice of the hospitals that were present"
	}
	return append(sentences, fmt.Sprintf("The other model, of round %d, %s. It is stored too.", r.Other.Round, origin),
		"Joint figures of different hospitals cannot be compared.")
}

// otherFigures is figures for the model that is not the result.
func (r Report) otherFigures() (caption string, rows [][]string) {
	if r.Other == nil {
		return "", nil
	}

	r.Final = nil // measured for the result only
	return fmt.Sprintf("The other model, of round %d", r.Other.Round), r.figureRows(At(r.Points, r.Other.Round))
}
