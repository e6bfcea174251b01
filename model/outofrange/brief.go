package outofrange

import (
	"regexp"
	"slices"
	"strings"

	"consilium/model/table"
)

// This file recognises the remarks that call for no action, which commands print only with --verbose.

// These sentences begin such lines.
const (
	singleNumbers = "Single numbers outside the study's range are replaced by the nearest permitted number."
	ownCentre     = "Each hospital has its own values of an item that names a centre or a ward."
)

// maxSingle is the number of a variable's patients up to which clipped values count as single.
const maxSingle = 2

// OnlyHere follows the lines of [Describe] in an approval text.
const OnlyHere = "Only your hospital sees this warning."

// Brief returns the lines that are printed without --verbose, of some that begin with those of [Describe].
func Brief(lines []string) []string {
	brief := slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
		return strings.HasPrefix(line, singleNumbers) || strings.HasPrefix(line, ownCentre)
	})
	if len(brief) > 0 && brief[0] == OnlyHere {
		return brief[1:]
	}
	return brief
}

// centreName matches a header in lower case and without punctuation.
var centreName = regexp.MustCompile(`^(study|trial)?(site|region|country|cohort|cent(re|er)|hosp(ital)?|clinic|facility|institution|` +
	`prov(ider)?|ward|klinik|zentrum|standort)(id|no|nr|num|number|code|name)?$`)

// namesOnlyCentres reports whether a variable can mean nothing else, given whether most of its values are replaced.
func namesOnlyCentres(v *table.Variable, isMostlyReplaced bool) bool {
	plain := table.PlainName(v.Name, "")
	switch plain {
	case "site", "region", "country", "cohort": // of a tumour, or of birth
		return false
	case "ward", "facility", "provider": // words may be its kinds, which all hospitals share
		return v.Levels == nil
	case "hosp", "hospital", "clinic", "klinik": // it may count stays, or say whether there was one
		return isMostlyReplaced && len(v.Levels) != 2
	}
	return centreName.MatchString(plain)
}

// IsOwnCentre reports whether a draft has left out a column because all its rows name the drafting hospital.
func IsOwnCentre(l table.LeftOut) bool {
	return strings.HasPrefix(l.Why, table.ConstantReason) && centreName.MatchString(table.PlainName(l.Column, ""))
}
