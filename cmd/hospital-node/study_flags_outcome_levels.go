package main

import (
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/internal/model/na"
	"consilium/internal/model/nnetcall"
	"consilium/internal/model/outcome"
	"consilium/internal/model/reading"
	"consilium/internal/model/screening"
	"consilium/model/table"
)

// This file writes into the call of --outcome how its inputs and their levels are related.

// writeScreened returns a release's call for the tables at hand, and the inputs that it leaves out because others determine them. A
// replaced total would contradict its parts, so a tolerant call does without it, whoever has written the dictionary.
func (m *outcomeModel) writeScreened(release outcome.Release) (_ writtenCall, determined []string) {
	unsuited := columnsOf(m.unsuited)
	plain := m.write(unsuited, nil, release)
	if release != outcome.Current {
		if !plain.IsTolerant() {
			return plain, nil
		}
		determined = screening.DeterminedIn0120(m.inputs(), m.tables)
		return m.write(slices.Concat(unsuited, determined), nil, release), determined
	}

	var found screening.Relations
	if plain.IsTolerant() {
		found = screening.Determined(m.inputs(), m.tables)
	}
	orders := map[string][]string{}
	for _, name := range except(m.inputs(), found.Inputs) {
		orders[name] = screening.Order(m.dictionary.Find(name))
	}

	// The lists can exceed the length of a call, or have a level that no quotes can hold. They must not cost the call its rows.
	for _, lists := range []nnetcall.Lists{
		{nnetcall.Merged: found.Levels, nnetcall.MergedBy: found.By, nnetcall.Ordered: orders},
		{nnetcall.Merged: found.Levels, nnetcall.MergedBy: found.By},
	} {
		if call := m.write(slices.Concat(unsuited, found.Inputs), lists, release); call.Rows == plain.Rows {
			return call, found.Inputs
		}
	}
	return m.writeScreened(outcome.Release0120)
}

// describeLevelFlaws returns a clause on what an earlier call gets wrong without the lists of the current one, or "".
func describeLevelFlaws(earlier nnetcall.Call, currentText string) string {
	current, _ := nnetcall.Read(currentText)

	var flaws []string
	if current.Has(nnetcall.Ordered) && !earlier.Has(nnetcall.Ordered) {
		flaws = append(flaws, "a rare stage or band counts as the first level")
	}

	before, _ := earlier.Subtracted()
	now, _ := current.Subtracted()
	if lost := except(before, now); len(lost) > 0 && current.Has(nnetcall.Merged) && !earlier.Has(nnetcall.Merged) {
		flaws = append(flaws, "the model does without "+words.And(lost))
	}
	return strings.Join(flaws, ", and ")
}

// warnOfLevelFlaws says what the members with release 0.12.0 cost the model.
func (m *outcomeModel) warnOfLevelFlaws(a *cli.App) {
	call, _ := nnetcall.Read(m.call.Text)
	if flaws := describeLevelFlaws(call, m.latestCall); flaws != "" && m.design.older.release() == outcome.Release0120 {
		a.Warnf("Until an upgrade at %s, %s.", words.And(m.design.older.refinements), flaws)
	}
}

// hasUnlistedStage reports whether an ordered input has an unknown text in the tables at hand. A draft lists no text of fewer than five
// patients, and the highest stage is often that rare.
func (m *outcomeModel) hasUnlistedStage(input string) bool {
	return m.call.IsTolerant() && screening.Order(m.dictionary.Find(input)) != nil && slices.ContainsFunc(m.tables, func(t *table.Table) bool {
		return slices.Contains(t.Replaced[input], reading.Unknown) || slices.ContainsFunc(t.Columns[input], na.IsInvalid)
	})
}
