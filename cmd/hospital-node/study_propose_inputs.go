package main

import (
	"context"
	"math"
	"slices"

	"consilium/model/nnetcall"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node/study/catalogue"
)

// Any member's small study can make its dictionary the default. This file keeps that from shrinking the next model of --outcome.

// keepInputs returns the default dictionary, unless that lacks inputs of the latest approved model of the same outcome. Then it returns
// that model's dictionary, since a second model with other ranges or levels could expose the patients whom the two read differently.
func (p *flagProposal) keepInputs(ctx context.Context, latest proposedDictionary) (proposedDictionary, error) {
	current, err := table.ParseDictionary(latest.Text)
	if err != nil { // the study reports that
		return latest, nil
	}

	var inputs []string
	models := map[string]*outcome.Model{} // what the flags mean under each dictionary
	earlier := p.studies.LatestApproved(func(e *catalogue.Entry) (isSameOutcome bool) {
		if !e.Study.Spec.Asks() || nnetcall.All(e.Study.Spec.Questions()) == nil {
			return false
		}
		if _, tried := models[string(e.Dictionary())]; !tried {
			models[string(e.Dictionary())] = nil
			if folder := p.rewrite(ctx, e.Dictionary()); folder != nil {
				folder.Remove()
				models[string(e.Dictionary())] = folder.Model
			}
		}
		inputs, isSameOutcome = sharedInputs(e, models[string(e.Dictionary())])
		return isSameOutcome
	})
	if earlier == nil {
		return latest, nil
	}

	lost := slices.DeleteFunc(inputs, func(name string) bool { return !lacks(current, *earlier.Study.Spec.Variables().Find(name)) })
	if len(lost) == 0 {
		return latest, nil
	}
	kept := dictionaryOf(earlier)
	if !p.canLendDictionary(earlier) {
		kept, err = p.draftFromTable(ctx, false)
	}
	kept.lost = lost
	kept.replaced = latest.origin
	return kept, err
}

// sharedInputs reports whether a study has trained a model of the outcome of m, which may be nil. It returns those of its inputs that m
// has too, and that the proposer's table still has, if there is a table.
func sharedInputs(e *catalogue.Entry, m *outcome.Model) (inputs []string, isSameOutcome bool) {
	for _, q := range e.Study.Spec.Questions() {
		call, isModel := nnetcall.Read(q.Text)
		if m == nil || !isModel || !slices.Equal(call.Outcome.Names(), m.Outcome.Names()) {
			continue
		}

		subtracted, _ := call.Subtracted()
		used := outcome.Except(q.Variables(), subtracted)
		return slices.DeleteFunc(m.Inputs(), func(name string) bool {
			return !slices.Contains(used, name) || m.Tables != nil && !slices.ContainsFunc(m.Tables[0].Columns[name], isPresent)
		}), true
	}
	return nil, false
}

func isPresent(value float64) bool { return !math.IsNaN(value) }

// lacks reports whether a dictionary has no variable with the name or the label of v.
func lacks(d *table.Dictionary, v table.Variable) bool {
	return d.Called(v.Name) == nil && (v.Label == "" || d.Called(v.Label) == nil)
}
