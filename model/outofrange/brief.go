package outofrange

import (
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

// IsOwnCentre reports whether a draft has left out a column because all its rows name the drafting hospital.
func IsOwnCentre(l table.LeftOut) bool {
	return strings.HasPrefix(l.Why, table.ConstantReason) && table.MayNameCentre(l.Column)
}
