package table

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A hospital that codes a flag 1 and 2, where the dictionary has 0 and 1, seems to have only an unknown level. But its 1 means no, and is
// read as yes. Only a person knows what the codes mean.

// checkCodings rewrites the finding on the unknown texts of each flag that seems to have other codes.
func (o *loader) checkCodings() {
	options := o.mapping.Options
	if options.readsNewInputs() {
		o.decideNewCodings()
		return
	}
	if options.Rules.Lack(ByCloseness) {
		return
	}

	for i := range o.report.Findings {
		f := &o.report.Findings[i]
		t := o.byName[f.Variable]
		if f.unknownTexts == nil || t.variable == nil || t.plain == nil {
			continue
		}
		absent, own := t.otherCoding()
		if own == nil {
			o.doubtShiftedCodes(t, f)
			continue
		}

		f.Decide = f.IsDoubt || !o.report.lenient
		f.Message = fmt.Sprintf("no row has %s, but %s is common, so this table may have another coding", tomlText(absent), tomlText(own[0].text))

		// The code that both have needs its meaning, too.
		for _, code := range t.flagCodes() {
			if code != absent {
				own = append(own, &invalidText{text: code})
			}
		}
		f.Answers = nil // of a doubt
		f.proposed = proposal{recode: map[string]string{}}
		for _, one := range own {
			f.proposed.recode[one.text] = "…"
		}
		f.Hint = fmt.Sprintf(`in table.toml, say whether each code means %s, %s or missing (""): %s`, tomlText(t.variable.Levels[0]),
			tomlText(t.variable.Levels[1]), f.proposed.hint(t.name, own, 0))

		if f.Decide {
			clear(t.fates) // nothing is replaced, since the study waits
		}
	}
	if options.Validates {
		o.decideNewCodings()
	}
}

// doubtShiftedCodes asks about open levels that seem to be numbered from elsewhere, as 1 to 4 for 0 to 3. The further code would get its
// own weight, but all others that of their neighbour.
func (o *loader) doubtShiftedCodes(t *target, f *Finding) {
	if t.open == nil || !o.mapping.Options.AsksDoubts {
		return
	}
	further := slices.DeleteFunc(slices.Clone(f.unknownTexts), func(one *invalidText) bool {
		return one.rows < minToJudge || slices.Contains(o.mapping.confirmed(t.name), one.text) || !t.hasShiftedCodes([]*invalidText{one})
	})
	if len(further) == 0 {
		return
	}

	own := []string{further[0].text}
	for level, code := range t.variable.codes() {
		if slices.Contains(t.column.Values, float64(level)) {
			own = append(own, code)
		}
	}
	answers := []Answer{
		{"they are other codes for " + strings.Join(t.variable.Levels, ", "), o.mapping.recodeLine(t.name, own, "…")},
		{"it is a further level", o.mapping.confirmLine(t.name, own[0])},
	}
	*f = Finding{
		Variable: t.name,
		Message:  fmt.Sprintf("is often %s, and next to never at the other end of its levels, so this table may count from elsewhere", own[0]),
		Hint:     describeAnswers(answers),
		Answers:  answers,
	}.asDoubt()
}

// codes returns the texts by which tables write a category's levels.
func (v *Variable) codes() []string {
	if v.Codes != nil {
		return v.Codes
	}
	return v.Levels
}

// flagCodes returns the texts by which a table may write a category's levels as numbers. Open levels take 0 and 1 for no and yes.
func (t *target) flagCodes() []string {
	if no, isFlag := t.variable.synonymOf("0"); t.open != nil && isFlag && t.variable.Levels[no] != "0" {
		return []string{strconv.Itoa(no), strconv.Itoa(1 - no)}
	}
	return t.variable.codes()
}

// isTelling reports whether an unknown text is a sign of another coding. Where 1 is read as yes only as a synonym, a single 2 is.
func (t *target) isTelling(one *invalidText) bool {
	return one.enough() || one.text == "2" && !slices.Equal(t.flagCodes(), t.variable.codes())
}

// otherCoding returns, for a variable with two numbers as levels, the one that no row has, and the other numbers that five patients share.
func (t *target) otherCoding() (absent string, own []*invalidText) {
	isText := func(text string) bool {
		_, isNumber := parseAnyNumber([]byte(text), '.')
		return !isNumber
	}
	codes := t.flagCodes()
	lacking := slices.IndexFunc([]float64{0, 1}, func(level float64) bool { return !slices.Contains(t.column.Values, level) })
	if len(codes) != 2 || lacking < 0 || slices.ContainsFunc(codes, isText) {
		return "", nil
	}

	// A table with neither level, as with a hospital's own numbers for its wards, has no value that could be misread.
	if !slices.Contains(t.column.Values, float64(1-lacking)) {
		return "", nil
	}

	for _, one := range t.plain.invalid.texts {
		x, isNumber := parseAnyNumber([]byte(one.text), t.plain.mark)
		isSigned := x == -1 && lacking == 0 && slices.Contains(t.column.Values, 1) // −1 and 1 are a usual coding
		if isNumber && t.isTelling(one) && (isSigned || !slices.Contains(MissingCodes, x)) {
			own = append(own, one)
		}
	}
	return codes[lacking], own
}
