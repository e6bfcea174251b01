package table

import "slices"

// SoughtVariable is what a dictionary says about the header of a variable.
type SoughtVariable struct{ Name, Label, Unit string }

// Heading returns the header from which a draft would take the variable's label and unit.
func (v SoughtVariable) Heading() Heading {
	if v.Unit == "" { // the label of a column of files is its whole header
		return ParseHeading(v.Label)
	}

	h := ParseHeading(v.Label + " (unit)") // the unit may have brackets of its own
	h.Text = v.Label + " (" + v.Unit + ")"
	h.Unit = v.Unit
	return h
}

// HeadingMatch is what [PairHeadings] has found for a variable.
type HeadingMatch struct {
	Closeness Closeness
	Columns   []int // the closest; nil if there is none
	// IsAmbiguous says that several columns fit equally well, or that another variable fits its column as well.
	IsAmbiguous bool
}

// maxGuesses limits the pairs of a variable and a header that are compared in search of advice.
const maxGuesses = 200_000

// PairHeadings finds the columns of all variables at once, down to some closeness. The closest pairs are settled first, and no column serves two
// variables. The order of neither list matters. spoken has the headers that table.toml uses already, which are never advised.
func PairHeadings(variables []SoughtVariable, headers []string, loosest Closeness, spoken ...string) []HeadingMatch {
	p := &pairing{matches: slices.Repeat([]HeadingMatch{{Closeness: noCloseness}}, len(variables)), claims: map[int][]int{}}
	headings := make([]Heading, len(headers))
	byName := map[string][]int{}
	for at, header := range headers {
		if header != "" {
			headings[at] = ParseHeading(header)
			name := FoldCase(headings[at].Name)
			byName[name] = append(byName[name], at)
		}
	}

	for i, v := range variables {
		s := newSought(v)
		p.variables = append(p.variables, s)
		for _, name := range slices.Compact([]string{FoldCase(s.plainName), FoldCase(s.heading.Name)}) {
			for _, at := range byName[name] {
				if c := s.compare(headings[at]); c.IsCertain() || c != noCloseness && !slices.Contains(spoken, headers[at]) {
					p.offer(c, i, at)
				}
			}
		}
	}
	p.settle(numberedName, min(loosest, Overqualified))

	guesses := 0
	for i, s := range p.variables {
		if loosest <= Overqualified || p.matches[i].Columns != nil || guesses > maxGuesses {
			continue
		}
		guesses += len(headers)
		for at, h := range headings {
			if c := s.guess(h); c != noCloseness && h.Text != "" && !slices.Contains(spoken, h.Text) {
				p.offer(c, i, at)
			}
		}
	}
	p.settle(Overqualified+1, loosest)
	return p.matches
}

// pairing is the state of [PairHeadings].
type pairing struct {
	variables []sought
	offers    [noCloseness][]offer // by closeness
	matches   []HeadingMatch       // by variable
	claims    map[int][]int        // the variables of each column
}

type offer struct{ variable, column int }

func (p *pairing) offer(c Closeness, variable, column int) {
	p.offers[c] = append(p.offers[c], offer{variable, column})
}

// settle accepts the offers within a span of closeness. An ambiguous variable or column takes no looser offer either.
func (p *pairing) settle(from, to Closeness) {
	for c := from; c <= to; c++ {
		open := slices.DeleteFunc(p.offers[c], func(o offer) bool { return p.matches[o.variable].Columns != nil || p.hasRival(o) })
		for _, o := range open {
			p.claims[o.column] = append(p.claims[o.column], o.variable)
		}

		for _, o := range open {
			m := &p.matches[o.variable]
			m.Closeness = c
			m.Columns = append(m.Columns, o.column)
			m.IsAmbiguous = len(m.Columns) > 1 || p.hasRival(o)
		}
	}
}

// hasRival reports whether another variable claims the column of an offer. A draft lists one variable twice if its questions call it both
// Age and age, and these are no rivals.
func (p *pairing) hasRival(o offer) bool {
	own := p.variables[o.variable]
	return slices.ContainsFunc(p.claims[o.column], func(i int) bool {
		other := p.variables[i]
		isAlias := own.isDrafted && own.Name != other.Name && own.plainName == other.plainName && own.heading == other.heading
		return i != o.variable && !isAlias
	})
}
