package memory

import (
	"context"
	"maps"
	"slices"

	"consilium/model/analysis"
	"consilium/model/holdout"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/policy"
	"consilium/node/study"
	"consilium/node/study/catalogue"
	"consilium/node/tables"
)

// This file works out how the networks of a home's earlier studies have coded their inputs, from the calls, the dictionaries and
// the snapshots that the home still has. Releases up to 0.13.0 stored too little of that for a comparison with later studies.

// recollectCodings returns the groups of coded inputs for the studies with some hashes. It omits a study that was run by hand, of which the
// home has no file, and one whose snapshot has been removed.
func recollectCodings(home string, hashes []string) map[string][]analysis.Used {
	if len(hashes) == 0 {
		return nil
	}
	studies, err := catalogue.Read(home)
	if err != nil { // the home runs its studies by hand
		return nil
	}

	all := map[string][]analysis.Used{}
	for _, e := range studies.Entries {
		hash := e.Study.Hash.String() // of its file, whereas the entry has that of its proposal
		if !slices.Contains(hashes, hash) {
			continue
		}
		rows, found := readPatients(home, e.Study.Spec)
		if !found {
			continue
		}

		groups := slices.Concat(e.Study.Spec.Questions().Used(rows)...)
		all[hash] = slices.DeleteFunc(groups, func(g analysis.Used) bool { return !analysis.IsRecoding(g.Condition) })
	}
	return all
}

// readPatients returns the rows that a study has begun with, with their numbers and their sides.
func readPatients(home string, s *study.Study) (rows *table.Table, found bool) {
	ctx := context.Background() // a snapshot is a file of the home
	dir := node.StudyDir(home, s.Hash())
	if !tables.Begun(dir) { // looking for its table would then take a snapshot
		return nil, false
	}
	snapshot, _, err := tables.For(ctx, home, dir, "")
	if err != nil {
		return nil, false
	}
	m, err := snapshot.Mapping()
	if err != nil {
		return nil, false
	}

	questions := slices.Collect(maps.Values(s.Analysis))
	m.Options.Tolerance = outcome.ToleranceOf(questions, outcome.Selection{Population: s.Population, Complete: s.Complete})
	if m.Row == "" { // as for any study that has begun
		m.Row = "all"
	}
	if rows, _, err = table.Open(ctx, m, s.Variables()); err != nil {
		return nil, false
	}

	snapshot.Cut.Renumber(rows.Patients)
	if s.Population != "" {
		if rows, err = rows.Restrict(s.Population); err != nil {
			return nil, false
		}
	}

	secrets, err := policy.Secrets(home)
	rows.HeldBack = holdout.Draw(rows, secrets, s.Questions())
	return rows, err == nil
}
