package draft

import (
	"context"
	"fmt"
	"slices"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/account"
	"consilium/internal/base/words"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/testnet/cohort"
)

// Dictionary is the text of a study's dictionary, and where it comes from.
type Dictionary struct {
	Text    []byte // nil for a program that finds its own data
	IsGiven bool   // a person has chosen it, rather than a study or a draft

	IsDrafted bool            // from patients, so a person has to read it before other hospitals do
	Summary   string          // of all that the draft reveals
	LeftOut   []table.LeftOut // the columns that the draft lacks

	term string // of the outcome, as the drafted table's headers have decided it
}

// ReadDictionary reads the file of --dictionary.
func ReadDictionary(file string) (Dictionary, error) {
	text, err := account.ReadFile(file)
	if err == nil {
		_, err = table.ParseDictionary(text)
	}
	if err != nil {
		return Dictionary{}, cli.BadInput(fmt.Errorf("--dictionary %s: %w", words.Shell(file), err))
	}
	return Dictionary{Text: text, IsGiven: true}, nil
}

// OnlyInputsRemark marks a dictionary that would silently narrow a later model of all columns.
const OnlyInputsRemark = "# Only the outcome and the columns of --inputs are listed.\n"

// DraftDictionary drafts a dictionary from the proposer's table. Its names are in lower case, unless that table's options keep the
// columns' spelling. site, unless it is empty, is a column that names the hospitals, and so is no input.
func (r Request) DraftDictionary(ctx context.Context, own table.Mapping, site string) (Dictionary, error) {
	r = r.withHeaders(func() []string { return cohort.Headers(ctx, &own) })

	given := own.Options
	own.Options = outcome.DraftOptions(r.Calls())
	own.Options.Loaded = given.Loaded
	own.Options.Refuses = given.Refuses
	own.Options.KeepsSpelling = given.KeepsSpelling
	own.Options.Named = cohort.NamesIn(r.Calls())
	own.Options.LeavesMargin = r.Keys.Privacy == nil

	named := slices.Concat(r.outcomeNames(), r.namedInputs(), r.completeNames())
	var remark string
	var sites []table.LeftOut
	switch {
	case r.IsAdaptive() && r.Inputs != nil: // ε does not cover the dictionary, so it has no more than the study needs
		remark = OnlyInputsRemark
		own.Options.Selects = func(all *table.Dictionary, left []table.LeftOut) []string {
			return outcome.Data{Dictionary: all, LeftOut: left}.Used(named)
		}
	case site != "":
		own.Options.Selects = func(all *table.Dictionary, left []table.LeftOut) []string {
			c := &cohort.Cohort{Dictionary: &table.Dictionary{Variables: slices.Clone(all.Variables)}}
			sites = c.DropSite(site, outcome.Data{Dictionary: all, LeftOut: left}.Used(named))
			return c.Variables()
		}
	}

	drafted, err := table.Describe(ctx, &own, nil)
	if err != nil {
		return Dictionary{}, cli.BadInput(err)
	}
	isSite := func(l table.LeftOut) bool { return sites != nil && l.Column == sites[0].Column } // which has the better reason
	drafted.LeftOut = slices.DeleteFunc(drafted.LeftOut, isSite)
	return Dictionary{
		Text: []byte(remark + drafted.Dictionary), IsDrafted: true, Summary: drafted.Summary, LeftOut: append(drafted.LeftOut, sites...), term: r.term,
	}, nil
}
