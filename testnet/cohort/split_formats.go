package cohort

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/BurntSushi/toml"

	"consilium/model/table"
)

// formatKeeper makes the parts of a table read as the whole does. A part may lack the cells that show the decimal mark or the order of
// dates, so that 1.234 would be a thousand in the table and about one in the part.
type formatKeeper struct {
	mapping    *table.Mapping // of the whole table
	whole      *table.Table
	report     *table.Report // on the whole
	variables  []string      // that must read alike; nil: all
	candidates []formats
	patient    string // the column that was guessed to identify patients, of whom too few may return in a part
}

// formats has values for the keys decimal and dates of a table.toml. An empty one is guessed.
type formats struct{ decimal, dates string }

// newFormatKeeper reads the whole table as a hospital would read it.
func newFormatKeeper(ctx context.Context, m *table.Mapping, d *table.Dictionary, variables []string) (*formatKeeper, error) {
	k := &formatKeeper{mapping: m, variables: variables}

	// Later studies may use any column, so the formats of all columns are preferred. Not every table can be drafted, though.
	var ofAll, ofStudy formats
	if _, _, reports, _, err := table.Together(ctx, []*table.Mapping{m}, nil); err == nil {
		ofAll.decimal, ofAll.dates = reports[0].Formats()
	}

	whole, report, err := table.Open(ctx, m, d)
	if err != nil {
		return nil, err
	}
	ofStudy.decimal, ofStudy.dates = report.Formats()

	k.whole, k.report = whole, report
	if report.Account.IsGuessed {
		k.patient = report.Account.Column
	}
	k.candidates = []formats{ofAll, {dates: ofAll.dates}, ofStudy}
	return k, nil
}

// keep returns a part's text, and a table.toml with the given keys, under which it has the values of its rows in the whole table. The text
// changes only if the columns differ in their formats, for which a table.toml has no keys.
func (k *formatKeeper) keep(keys map[string]any, text []byte, has func(row int) bool) (kept, mapping []byte, err error) {
	want := k.whole.Select(has)

	var differing string
	for i, f := range append(slices.Clone(k.candidates), formats{}) {
		if i == len(k.candidates) {
			if text, err = k.report.Unambiguous(text); err != nil {
				return nil, nil, err
			}
		}
		if mapping, err = toml.Marshal(f.addTo(keys)); err != nil {
			return nil, nil, err
		}
		m, err := table.ParseMapping(mapping)
		if err != nil {
			return nil, nil, err
		}
		got, _, err := table.Read(text, m, want.Dictionary)
		if err != nil {
			return nil, nil, err
		}

		if differing = k.firstDifference(got, want); differing == "" {
			return text, mapping, nil
		}
	}
	return nil, nil, fmt.Errorf("split: %s would be read differently in the part %s than in %s: write all columns with the same decimal "+
		"mark and the same order of day and month", differing, keys["file"], k.mapping.Source())
}

// addTo returns a copy of a table.toml's keys, with the formats that it does not set itself.
func (f formats) addTo(keys map[string]any) map[string]any {
	keys = maps.Clone(keys)
	for key, value := range map[string]string{"decimal": f.decimal, "dates": f.dates} {
		if own, _ := keys[key].(string); own == "" && value != "" {
			keys[key] = value
		}
	}
	return keys
}

// firstDifference returns a number or date whose values differ between two readings of the same rows, or "".
func (k *formatKeeper) firstDifference(got, want *table.Table) string {
	// No format changes which rows count, and the hospital accounts for those itself.
	if got.Rows != want.Rows {
		return ""
	}

	same := func(x, y float64) bool { return x == y || math.IsNaN(x) && math.IsNaN(y) }
	for _, v := range want.Dictionary.Variables {
		hasFormat := v.Levels == nil && v.File == nil && !v.Identifier
		isUsed := k.variables == nil || slices.Contains(k.variables, v.Name) || slices.Contains(k.variables, ".")
		if hasFormat && isUsed && !slices.EqualFunc(got.Columns[v.Name], want.Columns[v.Name], same) {
			return v.Name
		}
	}
	return ""
}
