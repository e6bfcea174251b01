package words

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// And joins names: "Aachen, Bern and Chur".
func And(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// Or joins what can be chosen: "a, b or c".
func Or(names []string) string {
	last := max(0, len(names)-1)
	if last == 0 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:last], ", ") + " or " + names[last]
}

// Add appends those names that are not there yet.
func Add(names []string, more ...string) []string {
	for _, name := range more {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// Listed names up to 12 hospitals. Of more it gives the number, and names those of all that are absent, if they are at most three.
func Listed(hospitals, all []string) string {
	const most, few = 12, 3
	if len(hospitals) <= most {
		return strings.Join(hospitals, ", ")
	}
	text := fmt.Sprintf("%d hospitals", len(hospitals))
	missing := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(hospitals, name) })
	if len(missing) > 0 && len(missing) <= few {
		text += ", without " + And(missing)
	}
	return text
}

// Capital begins a sentence with a text.
func Capital(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	if size == 0 || first == utf8.RuneError {
		return text
	}
	return string(unicode.ToUpper(first)) + text[size:]
}

// Name writes a hospital, which commands know as uni-koeln, as people do: Uni-Koeln.
func Name(hospital string) string {
	parts := strings.Split(hospital, "-")
	for i, part := range parts {
		parts[i] = Capital(part)
	}
	return strings.Join(parts, "-")
}

// Names returns the [Name] of each hospital.
func Names(hospitals []string) []string {
	names := make([]string, len(hospitals))
	for i, hospital := range hospitals {
		names[i] = Name(hospital)
	}
	return names
}

var small = strings.Fields("none one two three four five six seven eight nine ten eleven twelve")

// Number writes a small count as a word.
func Number(n int) string {
	if n >= 0 && n < len(small) {
		return small[n]
	}
	return Thousands(n)
}

// Thousands writes 1,552.
func Thousands(n int) string {
	text := strconv.Itoa(n)
	sign := ""
	if n < 0 {
		text = text[1:]
		sign = "-"
	}
	for at := len(text) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return sign + text
}

// Count returns "1 patient" or "310 patients". many gives a plural that is not formed by an s.
func Count(n int, one string, many ...string) string {
	return Thousands(n) + " " + Plural(n, one, many...)
}

// RowsOf counts rows of which some belong to the same patient: "1,920 rows of 240 patients".
func RowsOf(rows, patients int) string {
	return Count(rows, "row") + " of " + Count(patients, "patient")
}

// SomeRowsOf counts a part of such rows, and the whole. It leaves out the patients of the part if their number is 0.
func SomeRowsOf(rows, patients, allRows, allPatients int) string {
	whole := RowsOf(allRows, allPatients)
	switch {
	case rows == allRows:
		return whole
	case patients == 0:
		return Thousands(rows) + " out of " + whole
	default:
		return RowsOf(rows, patients) + ", out of " + whole
	}
}

// Plural is Count without the number.
func Plural(n int, one string, many ...string) string {
	switch {
	case n == 1:
		return one
	case len(many) > 0:
		return many[0]
	}
	return one + "s"
}

// Bytes writes a size: "212 kB", "1.4 MB".
func Bytes(n int64) string {
	const step = 1000
	switch {
	case n < step:
		return Count(int(n), "byte")
	// From 999,500 on, rounding would give "1000 kB".
	case n < step*step-step/2:
		return fmt.Sprintf("%d kB", (n+step/2)/step)
	case n < step*step*step:
		return fmt.Sprintf("%.1f MB", float64(n)/(step*step))
	}
	return fmt.Sprintf("%.1f GB", float64(n)/(step*step*step))
}

// Significant rounds a number to so many digits, and writes it without an exponent or trailing zeros: 160 or 0.083 with two.
func Significant(x float64, digits int) string {
	if x == 0 { // of either sign
		return "0"
	}
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'e', digits-1, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
