package main

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/datacmd"
	"consilium/cmd/hospital-node/internal/draft"
	"consilium/internal/base/words"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node/service"
	"consilium/node/study/catalogue"
	"consilium/node/tables"
	"consilium/testnet/cohort"
)

// proposedDictionary is the dictionary of a study that flags describe.
type proposedDictionary struct {
	draft.Dictionary
	origin string // completes "The dictionary is"

	lost     []string // the inputs of an earlier model for whose sake it has replaced the default
	replaced string   // the origin of that default
	added    []string // the variables that were drafted into an existing dictionary, which a person has to read
}

// findDictionary returns the study's dictionary, and says where it comes from.
func (p *flagProposal) findDictionary(ctx context.Context) (proposedDictionary, error) {
	d, err := p.defaultDictionary(ctx)
	if err == nil && p.design.kind == outcomeKind && !d.IsGiven && !d.IsDrafted {
		d, err = p.keepInputs(ctx, d)
	}
	if err == nil && d.Text != nil && !d.IsDrafted {
		p.app.Progressf("The dictionary is %s.", d.origin)
	}
	return d, err
}

// defaultDictionary returns the dictionary of the flag, of the home or of its latest study, or else drafts one. A program at a hospital
// without a table gets none, nor does one that reads a folder.
func (p *flagProposal) defaultDictionary(ctx context.Context) (proposedDictionary, error) {
	if file := p.design.keys.Dictionary; file != "" {
		given, err := draft.ReadDictionary(file)
		return proposedDictionary{Dictionary: given, origin: file}, err
	}
	if p.design.kind == programKind && p.Folder() != "" {
		return proposedDictionary{}, nil
	}

	own := filepath.Join(p.Home, table.DictionaryFile)
	known, err := service.NewClient(p.Home).Dictionary(ctx)
	if err != nil || cli.IsRegularFile(own) && len(known) > 0 {
		return proposedDictionary{Dictionary: draft.Dictionary{Text: known, IsGiven: true}, origin: own}, err
	}
	if latest := p.studies.LatestApproved(p.canLendDictionary); latest != nil {
		return dictionaryOf(latest), nil
	}
	if len(known) > 0 || p.design.kind == programKind && tables.None(p.Home) {
		return proposedDictionary{Dictionary: draft.Dictionary{Text: known}, origin: "that of the latest study"}, nil
	}
	return p.draftFromTable(ctx, false)
}

// canLendDictionary reports whether a study's dictionary has the columns and the ranges that the design needs.
func (p *flagProposal) canLendDictionary(e *catalogue.Entry) bool {
	if p.design.inputs == nil && bytes.Contains(e.Dictionary(), []byte(draft.OnlyInputsRemark)) {
		return false
	}
	return p.request.IsAdaptive() || !catalogue.LacksRanges(e.Study.Spec.Variables())
}

func dictionaryOf(e *catalogue.Entry) proposedDictionary {
	return proposedDictionary{Dictionary: draft.Dictionary{Text: e.Dictionary()}, origin: "that of the study " + e.String()}
}

func (p *flagProposal) draftFromTable(ctx context.Context, keepsSpelling bool) (proposedDictionary, error) {
	own, err := tables.CurrentMapping(ctx, p.Home)
	if err != nil {
		err = fmt.Errorf("%s needs a dictionary, or a table to draft it from: %w", kindLabels[p.design.kind], err)
		return proposedDictionary{}, cli.BadInput(err)
	}
	if err := datacmd.WithholdRefused(own, p.Home); err != nil {
		return proposedDictionary{}, err
	}
	own.Options.KeepsSpelling = keepsSpelling
	drafted, err := p.request.DraftDictionary(ctx, *own, "")
	return proposedDictionary{Dictionary: drafted, origin: "drafted from this hospital's table"}, err
}

// addOwnColumns returns the dictionary with a drafted variable for each column of the hospital's table that the questions name in vain. It
// reports false if there is no such column.
func (p *flagProposal) addOwnColumns(ctx context.Context) (wider proposedDictionary, found bool) {
	drafted, err := p.draftFromTable(ctx, false)
	if err != nil {
		return wider, false
	}
	all, err := table.ParseDictionary(drafted.Text)
	if err != nil {
		return wider, false
	}

	wider = p.dictionary
	for _, name := range p.request.UnknownNames(p.folder.Data.Dictionary) {
		if v := all.Called(name); v != nil {
			wider.added = words.Add(wider.added, v.Name)
		}
	}

	// The dictionary's own spellings of a missing value stay as they are, so that its variables are read as before.
	added := &table.Dictionary{Variables: all.Only(wider.added).Variables}
	for i, v := range added.Variables {
		added.Variables[i].Missing = slices.Concat(v.Missing, outcome.Except(all.Missing, p.folder.Data.Dictionary.Missing))
	}
	text, err := (&cohort.Cohort{Dictionary: added}).SourceDictionary()
	wider.Text = slices.Concat(wider.Text, []byte("\n"), text)
	return wider, err == nil && wider.added != nil
}
