package main

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/datacmd"
	"consilium/internal/base/account"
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
	text    []byte // nil for a program that finds its own data
	isGiven bool   // by --dictionary or as the home's own, rather than taken from a study
	origin  string // completes "The dictionary is"

	lost     []string // the inputs of an earlier model for whose sake it has replaced the default
	replaced string   // the origin of that default

	// A person has to read the parts that come from the hospital's table before they are sent.
	isDrafted bool
	leftOut   []table.LeftOut // the columns that the draft lacks
	added     []string        // the variables that were drafted into an existing dictionary
}

// givenDictionary reads the file of --dictionary.
func givenDictionary(file string) (proposedDictionary, error) {
	text, err := readDictionaryFile(file)
	return proposedDictionary{text: text, isGiven: true, origin: file}, err
}

// readDictionaryFile returns the text of a valid dictionary.
func readDictionaryFile(file string) ([]byte, error) {
	text, err := account.ReadFile(file)
	if err == nil {
		_, err = table.ParseDictionary(text)
	}
	if err != nil {
		return nil, cli.BadInput(fmt.Errorf("--dictionary %s: %w", words.Shell(file), err))
	}
	return text, nil
}

// onlyInputsRemark marks a dictionary that would silently narrow a later model of all columns.
const onlyInputsRemark = "# Only the outcome and the columns of --inputs are listed.\n"

// draftDictionary drafts a dictionary from one hospital's table. Its names are in lower case, unless it keeps the columns' spelling.
func (d *design) draftDictionary(ctx context.Context, own table.Mapping, keepsSpelling bool) (proposedDictionary, error) {
	if d.needsHeaders() {
		d.readOutcome(cohort.Headers(ctx, &own))
	}

	given := own.Options
	own.Options = outcome.DraftOptions(d.calls())
	own.Options.Loaded = given.Loaded
	own.Options.Refuses = given.Refuses
	own.Options.KeepsSpelling = keepsSpelling
	own.Options.Named = cohort.NamesIn(d.calls())
	own.Options.LeavesMargin = d.epsilon == 0
	if d.isAdaptive() && d.inputs != nil { // ε does not cover the dictionary, so it has no more than the study needs
		own.Options.Selects = func(all *table.Dictionary, left []table.LeftOut) []string {
			columns := slices.Concat(d.outcomeExpr().Names(), d.namedInputs(), d.completeNames())
			return outcome.Data{Dictionary: all, LeftOut: left}.Used(columns)
		}
	}
	draft, err := table.Describe(ctx, &own, nil)
	if err != nil {
		return proposedDictionary{}, cli.BadInput(err)
	}
	if own.Options.Selects != nil {
		draft.Dictionary = onlyInputsRemark + draft.Dictionary
	}
	return proposedDictionary{
		text:      []byte(draft.Dictionary),
		origin:    "drafted from this hospital's table",
		isDrafted: true,
		leftOut:   draft.LeftOut,
	}, nil
}

// read returns the proposer's own table under this dictionary, which is that of the folder. There is no table if own is nil or cannot be
// read. The node reports that, and whatever a person has to decide.
func (p proposedDictionary) read(ctx context.Context, f *studyFolder, own *table.Mapping) outcome.Data {
	data := outcome.Data{Dictionary: f.dictionary, IsGiven: p.isGiven, LeftOut: p.leftOut}
	if own == nil {
		return data
	}
	rows, report, err := table.Open(ctx, own, f.dictionary)
	if err != nil {
		return data
	}

	data.Tables = []*table.Table{rows}
	if !p.isDrafted {
		data.LeftOut = cohort.UnusedColumns(report)
	}
	return data
}

// findDictionary returns the study's dictionary, and says where it comes from.
func (p *flagProposal) findDictionary(ctx context.Context) (proposedDictionary, error) {
	d, err := p.defaultDictionary(ctx)
	if err == nil && p.design.kind == outcomeKind && !d.isGiven && !d.isDrafted {
		d, err = p.keepInputs(ctx, d)
	}
	if err == nil && d.text != nil {
		p.app.Progressf("The dictionary is %s.", d.origin)
	}
	return d, err
}

// defaultDictionary returns the dictionary of the flag, of the home or of its latest study, or else drafts one. A program at a hospital
// without a table gets none, nor does one that reads a folder.
func (p *flagProposal) defaultDictionary(ctx context.Context) (proposedDictionary, error) {
	if file := p.design.keys.Dictionary; file != "" {
		return givenDictionary(file)
	}
	if p.design.kind == programKind && p.Folder() != "" {
		return proposedDictionary{}, nil
	}

	own := filepath.Join(p.Home, table.DictionaryFile)
	known, err := service.NewClient(p.Home).Dictionary(ctx)
	if err != nil || cli.IsRegularFile(own) && len(known) > 0 {
		return proposedDictionary{text: known, isGiven: true, origin: own}, err
	}
	if latest := p.studies.LatestApproved(p.canLendDictionary); latest != nil {
		return dictionaryOf(latest), nil
	}
	if len(known) > 0 || p.design.kind == programKind && tables.None(p.Home) {
		return proposedDictionary{text: known, origin: "that of the latest study"}, nil
	}
	return p.draftFromTable(ctx, false)
}

// canLendDictionary reports whether a study's dictionary has the columns and the ranges that the design needs.
func (p *flagProposal) canLendDictionary(e *catalogue.Entry) bool {
	if p.design.inputs == nil && bytes.Contains(e.Dictionary(), []byte(onlyInputsRemark)) {
		return false
	}
	return p.design.isAdaptive() || !catalogue.LacksRanges(e.Study.Spec.Variables())
}

func dictionaryOf(e *catalogue.Entry) proposedDictionary {
	return proposedDictionary{text: e.Dictionary(), origin: "that of the study " + e.String()}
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
	return p.design.draftDictionary(ctx, *own, keepsSpelling)
}

// addOwnColumns returns the dictionary with a drafted variable for each column of the hospital's table that the questions name in vain. It
// reports false if there is no such column.
func (p *flagProposal) addOwnColumns(ctx context.Context) (wider proposedDictionary, found bool) {
	draft, err := p.draftFromTable(ctx, false)
	if err != nil {
		return wider, false
	}
	all, err := table.ParseDictionary(draft.text)
	if err != nil {
		return wider, false
	}

	wider = p.dictionary
	for _, name := range p.design.unknownNames(p.folder.dictionary) {
		if v := all.Called(name); v != nil {
			wider.added = words.Add(wider.added, v.Name)
		}
	}

	// The dictionary's own spellings of a missing value stay as they are, so that its variables are read as before.
	added := &table.Dictionary{Variables: all.Only(wider.added).Variables}
	for i, v := range added.Variables {
		added.Variables[i].Missing = slices.Concat(v.Missing, outcome.Except(all.Missing, p.folder.dictionary.Missing))
	}
	text, err := (&cohort.Cohort{Dictionary: added}).SourceDictionary()
	wider.text = slices.Concat(wider.text, []byte("\n"), text)
	return wider, err == nil && wider.added != nil
}
