package table

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"
)

const secondsOfDay = 86400

// trim drops blanks on both sides, including non-breaking ones.
func trim(cell []byte) []byte {
	if n := len(cell); n == 0 || isVisibleASCII(cell[0]) && isVisibleASCII(cell[n-1]) {
		return cell
	}
	return bytes.TrimSpace(cell)
}

func isVisibleASCII(c byte) bool { return c > ' ' && c < 0x80 }

// powersOfTen has the powers of ten that a float64 holds exactly.
var powersOfTen = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15}

// parseNumber reads a number with the decimal mark '.' or ','. The other mark, blanks and apostrophes may separate groups of three
// digits.
func parseNumber(cell []byte, mark byte) (float64, bool) {
	rest := cell
	negative := len(rest) > 0 && rest[0] == '-'
	if negative {
		rest = rest[1:]
	}

	var digits, decimals int
	var whole uint64
	marked := false
	for _, c := range rest {
		switch {
		case c >= '0' && c <= '9':
			whole = whole*10 + uint64(c-'0')
			digits++
			if marked {
				decimals++
			}
		case c == mark && !marked:
			marked = true
		default:
			return parseLongNumber(cell, mark)
		}
	}

	// A float64 holds every integer of up to 15 digits exactly.
	if digits == 0 || digits > 15 {
		return parseLongNumber(cell, mark)
	}
	x := float64(whole) / powersOfTen[decimals] // both are exact, so the quotient is correctly rounded
	if negative {
		x = -x
	}
	return x, true
}

// hyphen replaces other characters that programs write as a minus.
var hyphen = strings.NewReplacer("\u2212", "-", "\u2013", "-", "\uff0d", "-")

// parseLongNumber reads numbers that parseNumber cannot: with groups, exponents or many digits.
func parseLongNumber(cell []byte, mark byte) (float64, bool) {
	if !hasDigit(cell) {
		return 0, false
	}

	text := hyphen.Replace(string(cell))
	mantissa := text
	exponent := ""
	if at := strings.IndexAny(text, "eE"); at >= 0 {
		mantissa = text[:at]
		exponent = text[at:]
	}
	sign := ""
	if strings.HasPrefix(mantissa, "-") || strings.HasPrefix(mantissa, "+") {
		sign = mantissa[:1]
		mantissa = mantissa[1:]
	}
	whole, fraction, _ := strings.Cut(mantissa, string(mark))
	whole, ok := ungroup(whole, mark)
	if !ok || whole+fraction == "" || !allDigits(whole) || !allDigits(fraction) {
		return 0, false
	}
	if exponent != "" && !allDigits(strings.TrimLeft(exponent[1:], "+-")) {
		return 0, false
	}
	x, err := strconv.ParseFloat(sign+whole+"."+fraction+exponent, 64)
	return x, err == nil
}

func allDigits(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < '0' || r > '9' })
}

// ungroup joins the groups of a number such as 1.234.567.
func ungroup(whole string, mark byte) (string, bool) {
	for _, between := range []string{".", ",", " ", "'", "’", "\u00a0", "\u202f", "\u2009"} {
		if between == string(mark) || !strings.Contains(whole, between) {
			continue
		}
		groups := strings.Split(whole, between)
		if groups[0] == "0" {
			return whole, false // 0,125 is a small number
		}

		// The first group has one to three digits, and every other exactly three.
		for i, g := range groups {
			if len(g) != 3 && (i > 0 || len(g) == 0 || len(g) > 3) {
				return whole, false
			}
		}
		return strings.Join(groups, ""), true
	}
	return whole, true
}

// plainDecimal returns the canonical text of a decimal without an exponent, "1" for "01.0", so that codes and levels can be compared by
// value without rounding. It reports false for any other text.
func plainDecimal(text string, mark byte) (string, bool) {
	sign := ""
	if strings.HasPrefix(text, "-") || strings.HasPrefix(text, "+") {
		sign = strings.Trim(text[:1], "+")
		text = text[1:]
	}
	whole, fraction, marked := strings.Cut(text, string(mark))
	if whole == "" || marked && fraction == "" || !allDigits(whole) || !allDigits(fraction) {
		return "", false
	}
	whole = strings.TrimLeft(whole, "0")
	fraction = strings.TrimRight(fraction, "0")
	if whole+fraction == "" {
		return "0", true
	}
	if fraction != "" {
		fraction = "." + fraction
	}
	whole = cmp.Or(whole, "0")
	return sign + whole + fraction, true
}

// isCode reports whether a number has leading zeros. The diagnosis 042 is a code, and is not 0042.
func isCode(text string) bool {
	return len(text) > 1 && text[0] == '0' && text[1] >= '0' && text[1] <= '9'
}
