package drawn

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// tableTraits change a table once its outcome is drawn.
var tableTraits = map[string]trait{
	"gaps":           gaps(Input, 0.05),
	"many-gaps":      gaps(Input, 0.3),
	"outcome-gaps":   gaps(Outcome, 0.1),
	"gap NA":         spelledGaps("NA"),
	"gap NULL":       spelledGaps("NULL"),
	"gap .":          spelledGaps("."),
	"gap nan":        spelledGaps("nan"),
	"empty-at-one":   unrecorded(false),
	"absent-at-one":  unrecorded(true),
	"small-hospital": smallHospital,
	"outcome-header": outcomeUnderAnotherHeader,
	"outcome-twin":   outcomeWithTwin("Finding (day 1)", "Finding (day 30)"),
	"outcome-name":   outcomeWithTwin("Status (before)", "status"),

	"patient-id":   patientNumbers("patient_id", "%d"),
	"remarks":      identifiers("remark", "seen in room Q%d"),
	"family-names": familyNames,
	"row-numbers":  other("id", func(_ *World, row int) string { return fmt.Sprint(row + 1) }),
	"row-names":    other("", func(_ *World, row int) string { return fmt.Sprint(row + 1) }),
	"empty-column": other("comment", func(*World, int) string { return "" }),
	"dates":        dates("admitted"),
	"workbook":     workbook,
	"long-numbers": longPatientNumbers,
	"readmissions": readmissions,
	"visits":       visits,

	"semicolons":      style(func(s *Style) { s.separator, s.hasDecimalComma = ";", true }),
	"bare-semicolons": bareSemicolons,
	"german":          style(func(s *Style) { s.separator, s.hasDecimalComma, s.groupsThousands = ";", true, true }),
	"tabs":            style(func(s *Style) { s.separator, s.isUTF16 = "\t", true }),
	"quoted":          style(func(s *Style) { s.hasByteOrderMark, s.isQuoted = true, true }),
	"reversed":        style(func(s *Style) { s.isReversed = true }),
	"capital-headers": style(func(s *Style) { s.hasCapitalHeaders = true }),
	"capital-levels":  style(func(s *Style) { s.hasCapitalLevels = true }),
	"padded":          style(func(s *Style) { s.isPadded = true }),
	"floats":          style(func(s *Style) { s.hasFloats = true }),
	"grouped":         style(func(s *Style) { s.groupsThousands = true }),
	"trimmed":         style(func(s *Style) { s.trimsZeros = true }),
}

// flagTraits change the command line.
var flagTraits = map[string]trait{
	"network":      approximate("--model", "mlp"),
	"privacy":      privacy,
	"strays":       func(w *World) { privacy(w); strayOutcomes(w) },
	"exact-strays": strayOutcomes,
	"dictionary":   func(w *World) { w.HasDictionary, w.IsApproximate = true, true },
	"without":      without,
	"absence": func(w *World) {
		w.Flags = []string{"--drop", fmt.Sprintf("%d@train%d+%d", 1+w.partner(), 1+w.random.IntN(5), 1+w.random.IntN(4))}
	},
}

// gaps spares the first column, since an empty row is no patient.
func gaps(role Role, share float64) trait {
	return func(w *World) {
		for _, c := range w.Columns[1:] {
			for row := range c.Values {
				if c.Role == role && w.chance(share) && !c.isComplete {
					c.Values[row] = math.NaN()
				}
			}
		}
	}
}

func spelledGaps(text string) trait {
	return func(w *World) {
		gaps(Input, 0.04)(w)
		style(func(s *Style) { s.gap = text })(w)
	}
}

// style changes the style of all sites, or of one hospital and the new patients.
func style(change func(*Style)) trait {
	return func(w *World) {
		isEverywhere := w.chance(0.5)
		chosen := w.random.IntN(Hospitals)
		for site := range w.Styles {
			if isEverywhere || site == chosen || site == New {
				change(&w.Styles[site])
			}
		}
	}
}

func unrecorded(isAbsent bool) trait {
	return func(w *World) {
		c := pick(w, w.Columns[1:3]...)
		site := w.partner()
		for _, row := range w.Rows(site) {
			c.Values[row] = math.NaN()
		}
		if isAbsent {
			c.isAbsent[site] = true
			w.doubt(c)
		}
	}
}

func smallHospital(w *World) {
	for _, row := range w.Rows(w.partner())[30+w.random.IntN(20):] {
		w.sites[row] = New
	}
}

// event returns the last column of the outcome.
func (w *World) event() *Column {
	all := w.Having(Outcome)
	return all[len(all)-1]
}

func outcomeUnderAnotherHeader(w *World) {
	w.event().Header = pick(w, "Result", "end.point", "Rückfall", "End point", "Result (30 d)", "30-day", "age>65", "marker==high")
}

// outcomeWithTwin gives the outcome a header, and puts an input with a similar one before it.
func outcomeWithTwin(input, outcome string) trait {
	return func(w *World) {
		w.event().Header = outcome
		choice(input, "%.0f", 0, 1)(w)
		w.Columns = slices.Insert(w.Columns[:len(w.Columns)-1], 3, w.last())
	}
}

// other returns a column that is no input.
func other(header string, cell func(w *World, row int) string) trait {
	return func(w *World) {
		var texts []string
		for row := range w.sites {
			texts = append(texts, cell(w, row))
		}
		w.addLevels(header, Other, texts, func(row int) int { return row })
	}
}

func dates(header string) trait {
	return other(header, func(w *World, _ int) string {
		return time.Date(2021, 1, w.random.IntN(900), 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	})
}

var asWorkbook = style(func(s *Style) { s.isWorkbook = true })

func workbook(w *World) {
	dates("sampled")(w)
	asWorkbook(w)
}

// longPatientNumbers adds numbers that differ only in digits which a workbook need not keep.
func longPatientNumbers(w *World) {
	patientNumbers("subject_id", "202601010%d")(w)
	w.doubt(w.last())
	asWorkbook(w)
}

// readmissions adds the numbers of medical records. Some of a partner's patients have two rows.
func readmissions(w *World) {
	w.RepeatsAt = cmp.Or(w.RepeatsAt, w.partner())
	other("MRD No.", func(w *World, row int) string {
		if w.sites[row] == w.RepeatsAt && row%10 == 1 {
			row--
		}
		return fmt.Sprint("R-", 40000+row)
	})(w)
	w.IsApproximate = true
}

// visits adds the patients' labels under a header that says nothing. Some of a partner's patients have two rows, which agree in age and sex,
// but not in their donors' sex.
func visits(w *World) {
	w.RepeatsAt = cmp.Or(w.RepeatsAt, w.partner())
	w.addLevels("donor_sex", Input, []string{"F", "M"}, func(row int) int { return row % 2 })
	other("COH", func(w *World, row int) string {
		if w.sites[row] == w.RepeatsAt && row%4 == 1 {
			for _, c := range []*Column{w.Columns[0], w.Columns[2]} {
				c.Values[row] = c.Values[row-1]
			}
			row--
		}
		return fmt.Sprint("C", 90000+row)
	})(w)
	w.IsApproximate = true
}

func patientNumbers(header, format string) trait {
	return func(w *World) {
		identifiers(header, format)(w)
		w.HasPatientID = true
	}
}

// bareSemicolons gives the marker three decimals, and a partner semicolons without a decimal comma.
func bareSemicolons(w *World) {
	marker := w.Columns[1]
	marker.format = "%.3f"
	w.Styles[w.partner()].separator = ";"
	w.doubt(marker)
}

func identifiers(header, format string) trait {
	return func(w *World) {
		order := w.random.Perm(len(w.sites))
		other(header, func(_ *World, row int) string { return fmt.Sprintf(format, 7310000+order[row]) })(w)
		w.Secrets = append(w.Secrets, w.last().Levels...)
	}
}

// familyNames adds names that are common enough to pass as levels.
func familyNames(w *World) {
	names := []string{"Nguyen", "Okafor", "Schmidt", "Kowalski"}
	other("patient_last_name", func(w *World, _ int) string { return pick(w, names...) })(w)
	w.Secrets = append(w.Secrets, names...)
}

func approximate(flags ...string) trait {
	return func(w *World) {
		w.Flags = flags
		w.IsApproximate = true
	}
}

func privacy(w *World) { approximate("--privacy", "8")(w) }

// strayOutcomes gives the proposer's binary outcome eight cells that are neither of its values.
func strayOutcomes(w *World) {
	c := w.Having(Outcome)[0]
	if w.Kind != Event || w.IsEvent != nil || c.Doubt != "" || slices.ContainsFunc(c.Values, math.IsNaN) {
		return
	}

	if !w.IsLarge { // beside few events, they may be the proposer's word for one
		w.doubt(c)
	}
	c.gapAt[0] = "U"
	if c.Levels == nil {
		c.gapAt[0] = "9"
	}
	for _, row := range w.Rows(0)[:8] {
		c.Values[row] = math.NaN()
	}
}

func without(w *World) {
	if c := pick(w, w.Having(Input)[1:]...); !strings.ContainsAny(c.Header, ",\n") {
		c.Role = Other
		w.Flags = []string{"--without", w.Styles[0].header(c.Header, w.Columns)} // another spelling may be the name of a twin
	}
}
