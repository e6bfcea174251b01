package main

import (
	"bytes"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"consilium/model/outcome"
	"consilium/node"
	"consilium/node/study/catalogue"
	"consilium/testnet/cohort"
	"consilium/testnet/studytext"
)

// This file serves the testnets of releases up to 0.14.0, whose drafts differ for some tables. A testnet recognises its command by the
// study's files, so the dictionary has to be drafted as it was then.

// keepEarlierDraft makes the flags draft as one of those releases did, if the testnet has a study with the resulting dictionary. It
// also notes the testnet's calls, for which an earlier release may have chosen other inputs and levels.
func (f *upFlags) keepEarlierDraft(ctx context.Context) {
	rosters, _ := filepath.Glob(filepath.Join(f.Dir, "*", node.RosterFile)) // a malformed pattern finds none
	if rosters == nil {
		return
	}
	f.design.storedQuestions = storedQuestions(readStudies(filepath.Dir(rosters[0])))
	if f.design.withoutDraft() != "" {
		return
	}

	// The command itself reports what is wrong with the homes or the tables.
	studies, err := catalogue.Read(filepath.Dir(rosters[0]))
	if err != nil {
		return
	}
	for release := outcome.Current; release <= outcome.Release0110; release++ {
		dictionary := f.design.draftAs(ctx, release)
		hasDictionary := func(e *catalogue.Entry) bool {
			return bytes.Equal(e.Study.Proposal.Files[e.Study.Spec.Dictionary], dictionary)
		}
		if dictionary != nil && slices.ContainsFunc(studies.Entries, hasDictionary) {
			f.design.draftsAs = release
			return
		}
	}
}

// draftAs returns the dictionary that a release has drafted for the flags, or nil.
func (d design) draftAs(ctx context.Context, release outcome.Release) []byte {
	d.draftsAs = release
	d.questions = slices.Clone(d.questions)
	d.complete = slices.Clone(d.complete)
	if d.respellColumns(ctx) != nil {
		return nil
	}

	c, _, err := d.readTables(ctx, cohort.NamesIn(d.calls()))
	if err != nil {
		return nil
	}
	dictionary, _ := c.SourceDictionary()
	return dictionary
}

// askedAsReleased returns what the release of d.draftsAs has told the reader. It took an inequality for a name until the tables were read.
func (d *design) askedAsReleased(asked cohort.Asked) cohort.Asked {
	asked.AsRelease0110 = d.draftsAs == outcome.Release0110
	asked.AsRelease0120 = !d.draftsAs.IsAtLeast0130()
	asked.AsRelease0130 = d.draftsAs >= outcome.Release0130
	asked.AsRelease0140 = d.draftsAs != outcome.Current
	if asked.AsRelease0120 && asked.KeepsNames {
		asked.Questions = []string{strings.Replace(asked.Questions[0], d.outcomeTerm(), studytext.Name(d.outcomeTerm()), 1)}
		asked.Variables = cohort.NamesIn(asked.Questions)
	}
	return asked
}
