package table

import (
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"consilium/model/formula"
)

// This file has the vocabulary from which drafts and hints are made: words for missing values, synonyms of levels, and
// conversions of units. No number or level is read by it until a suggestion stands in a dictionary or a table.toml.

// missingWords are ways to write that a value was not measured. Some are also values, such as pain "none".
var missingWords = setOf(`none - -- --- ? ?? n.d. nd n.b. k.a. unknown unbekannt unbek.
	inconnu ignoto sconosciuto onbekend -9 -99 -999 9999 99999`)

// surelyMissingWords are written by programs, and are never a value.
var surelyMissingWords = setOf(`na n/a n.a. nan nil null . missing fehlt #n/a #nv #null! #div/0! #value! #wert! #ref! #bezug! ` +
	`#name? #num! #zahl!
	(null) <na> \n`)

func meansMissing(text string) bool {
	return missingWords[strings.ToLower(text)] || surelyMissing(text)
}

func surelyMissing(text string) bool {
	return surelyMissingWords[strings.ToLower(text)]
}

// isMissingWord reports whether a cell is one of the words for a missing value, other than a number. It is quick enough for every cell.
func isMissingWord(cell []byte) bool {
	if last := cell[len(cell)-1]; last >= '0' && last <= '9' {
		return false
	}
	return isWordOf(surelyMissingWords, cell) || isWordOf(missingWords, cell)
}

// isWordOf looks up a cell in a set of short words in lower case. It allocates nothing for ASCII.
func isWordOf(set map[string]bool, cell []byte) bool {
	var lower [24]byte
	if len(cell) > len(lower) {
		return false
	}

	for i, c := range cell {
		switch {
		case c >= utf8.RuneSelf:
			return set[strings.ToLower(string(cell))]
		case c >= 'A' && c <= 'Z':
			c += 'a' - 'A'
		}
		lower[i] = c
	}
	return set[string(lower[:len(cell)])]
}

// censoringLimit returns the limit of a value such as ">90" or "<0,5", which is known only to lie beyond it.
func censoringLimit(text string) (limit float64, ok bool) {
	rest := strings.TrimLeft(text, "<>≤≥")
	if rest == text {
		return 0, false
	}
	return parseAnyNumber([]byte(strings.TrimLeft(rest, "= ")), '.')
}

func isCensored(text string) bool {
	_, ok := censoringLimit(text)
	return ok
}

// isExcelDay reports whether a number is one by which Excel counts the days from 1927 to 2119.
func isExcelDay(x float64) bool { return x >= 10_000 && x <= 80_000 }

// isMissingCode reports whether a number hardly means anything but missing.
func isMissingCode(text string) bool {
	_, isNumber := plainDecimal(text, '.')
	return isNumber && meansMissing(text)
}

// valueSynonyms lists words with the same meaning in a table, in the languages of some hospitals.
var valueSynonyms = [][]string{
	strings.Fields("yes y ja j oui o si sì sí s true t wahr vrai 1 pos positiv positive"),
	strings.Fields("no n nein non nee false f falsch faux 0 neg negativ negative"),
	strings.Fields("female f w weiblich frau feminin féminin femme donna vrouw v woman"),
	strings.Fields("male m männlich maennlich mann masculin homme uomo man"),
	strings.Fields("other sonstige sonstiges andere autre altro anders"),
	strings.Fields("dead died tot verstorben gestorben décédé deceased"),
	strings.Fields("alive lebt lebend vivant living"),
}

func areSynonyms(a, b string) bool {
	return strings.EqualFold(a, b) || slices.Contains(synonymsOf[strings.ToLower(a)], strings.ToLower(b))
}

// synonymsOf has, for each word of valueSynonyms, the words of all its lists.
var synonymsOf = func() map[string][]string {
	all := map[string][]string{}
	for _, words := range valueSynonyms {
		for _, word := range words {
			all[word] = append(all[word], words...)
		}
	}
	return all
}()

// likelyLevel returns the level that a text probably means, or "…".
func likelyLevel(text string, levels []string) string {
	for _, level := range levels {
		if areSynonyms(text, level) {
			return level
		}
	}
	for _, word := range wordPattern.FindAllString(text, -1) {
		// A text such as "sonstige Ursache" probably belongs to the level other.
		if len(levels) > 2 && len(word) > 3 && slices.Contains(levels, "other") && areSynonyms(word, "other") {
			return "other"
		}
	}
	return "…"
}

var wordPattern = regexp.MustCompile(`[\pL\pM\pN]+`)

// unit is a conversion: to = from·times + plus.
type unit struct {
	to      string
	from    string
	of      string // a part of the variable's name or label, where it depends on the substance
	times   float64
	plus    float64
	formula string // behind the column's name
}

// units are the conversions that likelyUnit tries. Those of glucose, cholesterol and creatinine follow from the molar masses, and those
// of HbA1c are the master equation between the NGSP (%) and IFCC (mmol/mol) scales. "rea" matches creatinine and Kreatinin.
var units = []unit{
	{to: "%", from: "mmol/mol", times: 0.09148, plus: 2.152, formula: " * 0.09148 + 2.152", of: "a1c"},
	{to: "mmol/mol", from: "%", times: 10.929, plus: -23.5, formula: " * 10.929 - 23.5", of: "a1c"},
	{to: "mmol/l", from: "mg/dl", times: 1 / 18.016, formula: " / 18.016", of: "glu"},
	{to: "mg/dl", from: "mmol/l", times: 18.016, formula: " * 18.016", of: "glu"},
	{to: "mmol/l", from: "mg/dl", times: 1 / 38.67, formula: " / 38.67", of: "chol"},
	{to: "mg/dl", from: "mmol/l", times: 38.67, formula: " * 38.67", of: "chol"},
	{to: "mg/dl", from: "µmol/l", times: 1 / 88.42, formula: " / 88.42", of: "rea"},
	{to: "µmol/l", from: "mg/dl", times: 88.42, formula: " * 88.42", of: "rea"},
	{to: "cm", from: "m", times: 100, formula: " * 100"},
	{to: "m", from: "cm", times: 0.01, formula: " / 100"},
	{to: "cm", from: "inches", times: 2.54, formula: " * 2.54"},
	{to: "kg", from: "g", times: 0.001, formula: " / 1000"},
	{to: "g", from: "kg", times: 1000, formula: " * 1000"},
	{to: "kg", from: "pounds", times: 0.4536, formula: " * 0.4536"},
	{to: "g/dl", from: "g/l", times: 0.1, formula: " / 10"},
	{to: "g/l", from: "g/dl", times: 10, formula: " * 10"},
	{to: "°c", from: "°F", times: 5. / 9, plus: -160. / 9, formula: " * 5/9 - 160/9"},
	{to: "years", from: "months", times: 1. / 12, formula: " / 12"},
	{to: "years", from: "days", times: 1 / 365.25, formula: " / 365.25"},
	{to: "months", from: "days", times: 12 / 365.25, formula: " * 12/365.25"},
	{to: "days", from: "hours", times: 1. / 24, formula: " / 24"},
}

// likelyUnit returns the unit in which nine of ten values would be in range, or nil.
func likelyUnit(v *Variable, values []float64) *unit {
	values = slices.DeleteFunc(slices.Clone(values), func(x float64) bool { return slices.Contains(missingCodes, x) })
	for i := range units {
		u := &units[i]
		if !u.gives(v) {
			continue
		}
		fit := 0
		for _, x := range values {
			if y := x*u.times + u.plus; y >= v.Range[0] && y <= v.Range[1] {
				fit++
			}
		}
		if 10*fit >= 9*len(values) && fit > 0 {
			return u
		}
	}
	return nil
}

// gives reports whether the conversion ends in a variable's unit.
func (u *unit) gives(v *Variable) bool {
	return u.to == strings.ToLower(v.Unit) && strings.Contains(strings.ToLower(v.Name+" "+v.Label), u.of)
}

// knownConversion returns the expression that converts a column from the unit in its header to that of a variable, or "".
func knownConversion(v *Variable, header string) string {
	_, from := LabelAndUnit(header)
	for _, u := range units {
		if v != nil && u.gives(v) && SameUnit(u.from, from) {
			return u.convert(header)
		}
	}
	return ""
}

// convert returns the expression for table.toml that converts a column, such as Glucose / 18.016.
func (u *unit) convert(column string) string {
	return formula.Expr{Kind: formula.Name, Text: column}.String() + u.formula
}

func dayText(days float64) string {
	return time.Unix(int64(days)*secondsOfDay, 0).UTC().Format(time.DateOnly)
}
