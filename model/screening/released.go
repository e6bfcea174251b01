package screening

import (
	"slices"

	"gonum.org/v1/gonum/floats"

	"consilium/model/table"
)

// DeterminedIn0120 returns the inputs that release 0.12.0 leaves out: those of which any column is determined. Its nodes cannot merge
// levels, and a repeated command has to find its study, so the result must never change.
func DeterminedIn0120(inputs []string, tables []*table.Table) []string {
	if len(tables) == 0 {
		return nil
	}
	all := poolInputs(inputs, tables)

	found := findPartlyDetermined(mostlyComplete(all))
	rest := slices.DeleteFunc(all, func(in pooledInput) bool { return slices.Contains(found, in.Name) })
	found = append(found, findPartlyDetermined(rest)...)

	return slices.DeleteFunc(slices.Clone(inputs), func(name string) bool { return !slices.Contains(found, name) })
}

func findPartlyDetermined(inputs []pooledInput) (names []string) {
	if !haveEnoughRows(inputs) {
		return nil
	}

	var b basis
	for _, in := range widestFirst(inputs) {
		before := b
		for _, column := range in.columns() {
			r := b.project(in, column)
			if r.isNegligible(r.total) {
				names = append(names, in.Name)
				b = before
				break
			}
			b.add(r)
		}
	}
	return names
}

// columns returns a number's centred values, or the centred indicators of all of a category's levels but the commonest.
func (in pooledInput) columns() (columns [][]float64) {
	if in.Levels == nil {
		return [][]float64{centre(slices.Clone(in.values))}
	}

	var shares []float64
	for level := range in.Levels {
		column := in.indicator(level)
		shares = append(shares, meanOfKnown(column))
		columns = append(columns, centre(column))
	}
	commonest := floats.MaxIdx(shares)
	return slices.Delete(columns, commonest, commonest+1)
}
