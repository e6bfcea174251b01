package main

import (
	"bytes"
	"context"
	"path/filepath"
	"slices"

	"consilium/internal/node/catalogue"
	"consilium/internal/testnet/cohort"
	"consilium/node"
)

// This file serves the testnets of releases up to 0.11.0, which took some codes for quantities and some people's names for levels. A
// testnet recognises its command by the study's files, so the dictionary has to be drafted as it was then.

// keepEarlierDraft makes the flags draft as those releases did, if the testnet has a study with the resulting dictionary.
func (f *upFlags) keepEarlierDraft(ctx context.Context) {
	rosters, _ := filepath.Glob(filepath.Join(f.Dir, "*", node.RosterFile)) // a malformed pattern finds none
	if rosters == nil || f.design.withoutDraft() != "" {
		return
	}

	// The command itself reports what is wrong with the homes or the tables.
	studies, err := catalogue.Read(filepath.Dir(rosters[0]))
	if err != nil {
		return
	}
	earlier := f.design
	earlier.draftsAs0110 = true
	c, _, err := earlier.readTables(ctx, cohort.NamesIn(earlier.calls()))
	if err != nil {
		return
	}

	dictionary, err := c.SourceDictionary()
	f.design.draftsAs0110 = err == nil && slices.ContainsFunc(studies.Entries, func(e *catalogue.Entry) bool {
		return bytes.Equal(e.Study.Proposal.Files[e.Study.Spec.Dictionary], dictionary)
	})
}
