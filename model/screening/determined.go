package screening

import (
	"cmp"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"

	"consilium/model/table"
)

const (
	maxExplained    = 0.99   // share of a column's variance
	rowsPerColumn   = 3      // with fewer, columns determine each other by chance
	maxScreenedRows = 20_000 // the search takes rows × columns² steps
)

// Relations is what a network has to do without, so that no column is a linear function of the others. If a replaced value broke such a
// relation in one row, the gradients would reveal that row.
type Relations struct {
	Inputs []string // of which all columns are determined, such as a total beside its parts

	// Levels has, for an input that stays, its reference level and then the determined ones, such as a "not tested" that two inputs share.
	Levels map[string][]string
	By     map[string][]string // the inputs that determine these levels
}

// Determined searches the inputs for linear relations. A flag yields to the ordered inputs that determine it. Of other related inputs it
// keeps flags before categories, whose wording partners may not share, and these before numbers. Within each kind it keeps the rarer flag,
// the finer category and the earlier number.
func Determined(inputs []string, tables []*table.Table) (r Relations) {
	if len(tables) == 0 {
		return r
	}
	all := poolInputs(inputs, tables)

	// A gap hides a relation, so the complete rows are searched first. The inputs that would cost too many of these only enter the second
	// search, in which a gap counts as the mean.
	found := omissions{}
	found.search(mostlyComplete(all))
	found.search(slices.DeleteFunc(slices.Clone(all), found.covers))

	r.Levels = map[string][]string{}
	r.By = map[string][]string{}
	for _, in := range all {
		if found.covers(in) {
			r.Inputs = append(r.Inputs, in.Name)
		} else if o, hasLost := found[in.Name]; hasLost {
			slices.Sort(o.levels[1:]) // their order would show the partners which is commoner
			for _, level := range o.levels {
				r.Levels[in.Name] = append(r.Levels[in.Name], in.Levels[level])
			}
			r.By[in.Name] = slices.Compact(slices.Sorted(slices.Values(o.by)))
		}
	}
	return r
}

// omission says which columns an input has lost. It is empty for a number.
type omission struct {
	levels []int    // those without a column, the reference first
	by     []string // the inputs that determine them
}

// omissions has the inputs that have lost a column.
type omissions map[string]omission

// covers reports whether an input has lost all columns that vary.
func (o omissions) covers(in pooledInput) bool {
	own, hasLost := o[in.Name]
	hasColumn := func(level int) bool { return !slices.Contains(own.levels, level) }
	return hasLost && !slices.ContainsFunc(in.levelsByFrequency(), hasColumn)
}

// search adds the columns that those before them explain.
func (o omissions) search(inputs []pooledInput) {
	if !haveEnoughRows(inputs) {
		return
	}

	inputs = widestFirst(inputs)
	flags := slices.DeleteFunc(slices.Clone(inputs), func(in pooledInput) bool { return !in.isFlag() })
	others := slices.DeleteFunc(inputs, pooledInput.isFlag)
	o.yieldToOrdered(flags, others)

	var b basis
	for _, in := range slices.Concat(slices.DeleteFunc(flags, o.covers), others) {
		if in.Levels != nil {
			o.searchLevels(&b, in)
		} else if r := b.project(in, centre(slices.Clone(in.values))); b.explains(r) && !b.restsOnOneRow(r) {
			o[in.Name] = omission{}
		} else {
			b.add(r)
		}
	}
}

// yieldToOrdered omits the flags that ordered inputs determine, alone or with earlier flags. Beside a flag for metastases, stage IV would
// otherwise count as stage I wherever that flag is missing, or means something else. A flag stays if any patient has it without
// the stage, since it is then all that is known of that patient.
func (o omissions) yieldToOrdered(flags, others []pooledInput) {
	var b basis
	var ordered []pooledInput
	for _, in := range others {
		if Order(in.Variable) != nil {
			ordered = append(ordered, in)
			omissions{}.searchLevels(&b, in)
		}
	}
	if ordered == nil {
		return
	}

	for _, flag := range flags {
		r := b.project(flag, centre(flag.indicator(1)))
		if !b.explains(r) {
			b.add(r)
			continue
		}

		explainers := b.explainers(r)
		stages := slices.DeleteFunc(slices.Clone(ordered), func(in pooledInput) bool { return !slices.Contains(explainers, in.Name) })
		if len(stages) > 0 && !slices.ContainsFunc(stages, flag.isKnownWithout) {
			o[flag.Name] = omission{levels: []int{0, 1}}
		}
	}
}

// searchLevels extends a basis by the free levels of a category. The rare levels come first, so that a relation costs a common level its
// column: the other columns still add up to the omitted one, which must therefore be no small group.
func (o omissions) searchLevels(b *basis, in pooledInput) {
	levels := in.levelsByFrequency()
	if len(levels) < 2 {
		return
	}

	project := func(level int) residual { return b.project(in, centre(in.indicator(level))) }
	own, hasLost := o[in.Name]
	if !hasLost {
		reference := slices.IndexFunc(levels, func(level int) bool { return !b.explains(project(level)) })
		own.levels = []int{levels[max(0, reference)]}
	}

	for _, level := range slices.Backward(levels) {
		if slices.Contains(own.levels, level) {
			continue
		}
		if r := project(level); b.explains(r) {
			own.levels = append(own.levels, level)
			own.by = append(own.by, b.explainers(r)...)
			o[in.Name] = own
		} else {
			b.add(r)
		}
	}
}

// pooledInput has an input's values in all tables. Those that were replaced are gaps.
type pooledInput struct {
	*table.Variable
	values []float64
	whole  []float64 // of a category in all rows, also where values has only the first or the complete ones
}

// isKnownWithout reports whether any row has a value of this input, and none of another.
func (in pooledInput) isKnownWithout(other pooledInput) bool {
	for row, x := range in.whole {
		if !math.IsNaN(x) && math.IsNaN(other.whole[row]) {
			return true
		}
	}
	return false
}

func poolInputs(names []string, tables []*table.Table) (all []pooledInput) {
	for _, name := range names {
		in := pooledInput{Variable: tables[0].Dictionary.Find(name)}
		for _, t := range tables {
			for row, x := range t.Columns[name][:min(len(t.Columns[name]), maxScreenedRows/len(tables))] {
				if fates := t.Replaced[name]; fates != nil && fates[row] != table.Valid {
					x = math.NaN()
				}
				in.values = append(in.values, x)
			}
			if in.Levels != nil {
				in.whole = append(in.whole, t.Columns[name]...)
			}
		}
		all = append(all, in)
	}
	return all
}

// mostlyComplete returns as many inputs as leave half of the rows complete, with those rows alone.
func mostlyComplete(all []pooledInput) (kept []pooledInput) {
	byGaps := slices.Clone(all)
	slices.SortStableFunc(byGaps, func(a, b pooledInput) int {
		return table.CountValues(a.values, math.IsNaN) - table.CountValues(b.values, math.IsNaN)
	})

	incomplete := map[int]bool{}
	fits := map[string]bool{}
	for _, in := range byGaps {
		var further []int
		for row, x := range in.values {
			if math.IsNaN(x) && !incomplete[row] {
				further = append(further, row)
			}
		}
		if fits[in.Name] = 2*(len(incomplete)+len(further)) <= len(in.values); fits[in.Name] {
			for _, row := range further {
				incomplete[row] = true
			}
		}
	}

	for _, in := range all {
		if !fits[in.Name] {
			continue
		}
		complete := pooledInput{Variable: in.Variable, whole: in.whole}
		for row, x := range in.values {
			if !incomplete[row] {
				complete.values = append(complete.values, x)
			}
		}
		kept = append(kept, complete)
	}
	return kept
}

func haveEnoughRows(inputs []pooledInput) bool {
	width := 0
	for _, in := range inputs {
		width += in.width()
	}
	return len(inputs) > 0 && len(inputs[0].values) >= rowsPerColumn*width
}

// widestFirst returns the categories by falling number of levels, then the numbers, and then the flags by rising share.
func widestFirst(inputs []pooledInput) []pooledInput {
	return slices.SortedStableFunc(slices.Values(inputs), func(a, b pooledInput) int {
		return cmp.Or(b.width()-a.width(), cmp.Compare(a.shareOfFlag(), b.shareOfFlag()))
	})
}

func (in pooledInput) isFlag() bool { return len(in.Levels) == 2 }

func (in pooledInput) width() int { return max(1, len(in.Levels)-1) }

// shareOfFlag returns the share of the second of two levels, and 0 for any other input.
func (in pooledInput) shareOfFlag() float64 {
	if !in.isFlag() {
		return 0
	}
	return meanOfKnown(in.values)
}

// levelsByFrequency returns the levels that have patients, the commonest first. A number has none.
func (in pooledInput) levelsByFrequency() (levels []int) {
	counts := make([]int, len(in.Levels))
	for level := range counts {
		counts[level] = table.CountValues(in.values, func(x float64) bool { return x == float64(level) })
		if counts[level] > 0 {
			levels = append(levels, level)
		}
	}
	slices.SortStableFunc(levels, func(a, b int) int { return counts[b] - counts[a] })
	return levels
}

// indicator returns 1 for the rows with a level, NaN for gaps, and 0 for all others.
func (in pooledInput) indicator(level int) []float64 {
	column := slices.Clone(in.values)
	for row, x := range column {
		if x == float64(level) {
			column[row] = 1
		} else if !math.IsNaN(x) {
			column[row] = 0
		}
	}
	return column
}

// meanOfKnown returns the mean of the values that are no gaps. That of equal values is exact, so that centring leaves no rounding error.
func meanOfKnown(values []float64) float64 {
	known := slices.DeleteFunc(slices.Clone(values), math.IsNaN)
	if len(known) == 0 {
		return 0
	}

	first := known[0]
	floats.AddConst(-first, known)
	return first + floats.Sum(known)/float64(len(known))
}

// centre subtracts the mean in place, and sets gaps to 0.
func centre(values []float64) []float64 {
	mean := meanOfKnown(values)
	for row, x := range values {
		values[row] = x - mean
		if math.IsNaN(x) {
			values[row] = 0
		}
	}
	return values
}
