package screening

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"consilium/model/table"
)

// minOrdered is the least number of levels among which a neighbour means anything.
const minOrdered = 3

// Order returns the levels of a category in the order that their texts show, or nil. It omits the levels that
// have no place in that order, such as "unknown", which may be at most half of all.
func Order(v *table.Variable) []string {
	if len(v.Levels) < minOrdered || v.Value != nil {
		return nil
	}

	readings := [][]rung{readCodes(v.Levels), readBands(v.Levels), readStages(v, numberedStage), readStages(v, letteredStage)}
	for _, scale := range wordScales {
		readings = append(readings, readWords(v.Levels, scale))
	}
	longest := withoutUnknownCodes(slices.MaxFunc(readings, func(a, b []rung) int { return len(a) - len(b) }))
	if len(longest) < minOrdered || 2*len(longest) < len(v.Levels) {
		return nil
	}

	var levels []string
	for _, r := range slices.SortedStableFunc(slices.Values(longest), compareRungs) {
		levels = append(levels, r.level)
	}
	return levels
}

// rung is a level with its place on a scale.
type rung struct {
	level     string
	low, high float64 // only a band has a high end
	substage  string  // the b of IIb
}

func compareRungs(a, b rung) int {
	return cmp.Or(cmp.Compare(a.low, b.low), cmp.Compare(a.high, b.high), strings.Compare(a.substage, b.substage))
}

// withoutUnknownCodes removes the ranks 9 and 99 from a short scale, in which they mean unknown. A Gleason score keeps its 9.
func withoutUnknownCodes(rungs []rung) []rung {
	known := slices.DeleteFunc(slices.Clone(rungs), func(r rung) bool { return (r.low == 9 || r.low == 99) && r.high <= r.low })
	if slices.ContainsFunc(known, func(r rung) bool { return max(r.low, r.high) > table.MaxShortCode }) {
		return rungs
	}
	return known
}

// readCodes returns all levels if they are codes such as 0, 1, 2 and 9. A draft makes a category of these whatever its name, although
// they may be a quantity.
func readCodes(levels []string) (rungs []rung) {
	for i, code := range table.ShortCodes(levels) {
		rungs = append(rungs, rung{level: levels[i], low: code})
	}
	return rungs
}

// plainText returns a text in lower case, with single blanks for underscores and spaces.
func plainText(text string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(strings.ToLower(text), "_", " ")), " ")
}

// These patterns match a prefix, a rank and a substage, as in "stage IIb", "pT1a", "3 - poor" and "Child-Pugh B".
var (
	numberedStage = regexp.MustCompile(`^(\D*?)[ .-]?(\d{1,2}|\b(?:iv|vi{0,3}|i{1,3})) ?([a-d]\d?)?(?:[ :.]+[-=(]? ?\pL\D*)?$`)
	letteredStage = regexp.MustCompile(`^([\pL -]*?)[ -]?\b([a-e])(\d?)$`)
)

var romanNumerals = []string{"i", "ii", "iii", "iv", "v", "vi", "vii", "viii"}

// scaleName matches the names and prefixes that make ranks of numbers and letters. Wards, sites and types are numbered too.
var scaleName = regexp.MustCompile(`stag(e|ing)|stadi|grad|score|severity|quartile|quintile|tertile|` +
	`\b(class|klasse|level|nyha|asa|ecog|who|killip|child|dukes|figo|uicc|ajcc|gold|ckd|kdigo|rankin|mrs|gleason|bclc)\b|^y?[cp]?[tnmg]$`)

// readStages returns the levels that a pattern matches, if they have one prefix, and it or the variable's name is that of a scale. Bare Roman
// numerals need no such name.
func readStages(v *table.Variable, pattern *regexp.Regexp) (rungs []rung) {
	prefix := ""
	hasRoman := false
	for _, level := range v.Levels {
		parts := pattern.FindStringSubmatch(plainText(level))
		if parts == nil {
			continue
		}
		if rungs != nil && parts[1] != prefix {
			return nil
		}
		prefix = parts[1]

		rank, err := strconv.Atoi(parts[2])
		if roman := slices.Index(romanNumerals, parts[2]); roman >= 0 {
			rank = 1 + roman
			hasRoman = true
		} else if err != nil {
			rank = int(parts[2][0] - 'a')
		}
		rungs = append(rungs, rung{level: level, low: float64(rank), substage: parts[3]})
	}

	if hasRoman && prefix == "" || scaleName.MatchString(prefix) || scaleName.MatchString(plainText(v.Name)) {
		return rungs
	}
	return nil
}

// These patterns match the parts of bands such as "<40", "[40-50)", "50 to 59 years" and "60+".
var (
	bandNumber = regexp.MustCompile(`(?:^-|[(\[,<>=] ?-)?(?:\d+(?:\.\d+)?|\binf\b)`)
	bandBelow  = regexp.MustCompile(`[<≤]|\b(under|below|less|fewer|younger|up to|unter|bis)\b`)
	bandAbove  = regexp.MustCompile(`[>≥+]|über|\b(over|above|more|older|plus|ab)\b`)
	bandFiller = regexp.MustCompile(`\b(to|than|or|and)\b|s\b|\PL`)
	thousands  = regexp.MustCompile(`(\d),(\d{3})\b`)
)

// readBands returns the levels that are intervals or single numbers, if any is an interval, they have one unit, and none overlap.
func readBands(levels []string) (rungs []rung) {
	unit := ""
	for _, level := range levels {
		band, own, isBand := readBand(level)
		if !isBand {
			continue
		}
		if unit = cmp.Or(unit, own); own != "" && own != unit {
			return nil
		}
		rungs = append(rungs, band)
	}

	// Beside a level 0, the band "<20" has what lies above it.
	slices.SortStableFunc(rungs, compareRungs)
	if len(rungs) > 1 && math.IsInf(rungs[0].low, -1) && rungs[1].low == rungs[1].high && rungs[1].high < rungs[0].high {
		rungs[0].low = rungs[1].high
		rungs[0], rungs[1] = rungs[1], rungs[0]
	}

	for i := 1; i < len(rungs); i++ {
		if rungs[i].low < rungs[i-1].high {
			return nil
		}
	}
	if !slices.ContainsFunc(rungs, func(r rung) bool { return r.low < r.high }) {
		return nil
	}
	return rungs
}

func readBand(level string) (band rung, unit string, isBand bool) {
	text := plainText(level)
	if strings.IndexAny(text, "([") != 0 { // in R's (40,100] the comma separates the ends
		text = strings.ReplaceAll(thousands.ReplaceAllString(text, "$1$2"), ",", ".")
	}

	var ends []float64
	for _, number := range bandNumber.FindAllString(text, -1) {
		end, _ := strconv.ParseFloat(strings.TrimLeft(number, "([,<>= "), 64) // the pattern admits only numbers
		ends = append(ends, end)
	}
	if len(ends) == 0 || len(ends) > 2 || !slices.IsSorted(ends) {
		return band, "", false
	}

	band = rung{level: level, low: ends[0], high: ends[len(ends)-1]}
	switch {
	case len(ends) == 2:
	case bandBelow.MatchString(text):
		band.low = math.Inf(-1)
	case bandAbove.MatchString(text):
		band.high = math.Inf(1)
	}

	for _, part := range []*regexp.Regexp{bandNumber, bandBelow, bandAbove, bandFiller} {
		text = part.ReplaceAllString(text, " ")
	}
	return band, strings.Join(slices.Compact(strings.Fields(text)), " "), true
}

// wordScales has the usual verbal grades in rising order. A bar separates words of one rank.
var wordScales = [][]string{
	{"none|no|absent|normal|asymptomatic", "minimal|trace", "mild|slight|minor|light", "moderate", "moderately severe",
		"severe|major|marked|heavy", "very severe|critical|extreme|life threatening"},
	{"none|no", "very low", "low", "normal|medium|middle|mid|moderate|intermediate|average", "elevated", "high", "very high"},
	{"very poor|very bad", "poor|bad", "fair|average|moderate", "good", "very good|vgood", "excellent"},
	{"well", "moderate|moderately", "poor|poorly", "undifferentiated|anaplastic"},
	{"never", "rarely|seldom", "sometimes|occasionally|monthly", "often|frequently|weekly", "always|daily"},
	{"in situ", "local|localised|localized|early", "regional|locally advanced", "advanced", "distant|metastatic"},
	{"small", "medium", "large", "very large"},
	{"underweight", "normal|normal weight|normweight|healthy|healthy weight", "overweight", "obese", "severely obese|morbidly obese"},
	{"kein|keine", "leicht|gering|niedrig", "mittel|mäßig|mittelschwer", "schwer|stark|hoch", "sehr schwer|sehr stark|sehr hoch"},
}

// gradedNoun matches what may follow a verbal grade.
var gradedNoun = regexp.MustCompile(` (risk|grade|differentiated|disease|pain)$`)

// readWords returns the levels that are words of a scale.
func readWords(levels, scale []string) (rungs []rung) {
	for _, level := range levels {
		word := gradedNoun.ReplaceAllString(plainText(strings.ReplaceAll(level, "-", " ")), "")
		rank := slices.IndexFunc(scale, func(words string) bool { return slices.Contains(strings.Split(words, "|"), word) })
		if rank >= 0 {
			rungs = append(rungs, rung{level: level, low: float64(rank)})
		}
	}
	return rungs
}
