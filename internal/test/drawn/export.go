package drawn

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
)

// Style is how a site spells its table. No field changes what the table means.
type Style struct {
	separator string // "" for a comma
	gap       string

	isWorkbook                          bool
	isUTF16, hasByteOrderMark, isQuoted bool
	isReversed, hasCapitalHeaders       bool
	hasCapitalLevels, isPadded          bool
	hasDecimalComma, groupsThousands    bool
	hasFloats, trimsZeros               bool // 1.0 for 1, and 1.5 for 1.50
}

// DecimalLine returns the line of table.toml that states the style's decimal mark.
func (s Style) DecimalLine() string {
	if s.hasDecimalComma {
		return `decimal = ","`
	}
	return `decimal = "."`
}

// SiteColumn is the header under which [World.Pooled] names the hospitals.
const SiteColumn = "centre"

// Export returns a site's file with some of its rows. New patients have no outcome.
func (w *World) Export(site int, rows []int) []byte {
	columns := slices.DeleteFunc(slices.Clone(w.Columns), func(c *Column) bool {
		return c.isAbsent[site] || site == New && c.Role == Outcome
	})
	return w.write(columns, site, rows)
}

// Pooled returns the patients of all hospitals in one file, as the first hospital would spell them.
func (w *World) Pooled() []byte {
	sites := &Column{Header: SiteColumn}
	for _, site := range w.sites {
		sites.Values = append(sites.Values, float64(site))
	}

	var rows []int
	for site := range Hospitals {
		sites.Levels = append(sites.Levels, fmt.Sprint("h", site))
		rows = append(rows, w.Rows(site)...)
	}
	return w.write(append(slices.Clone(w.Columns), sites), 0, rows)
}

func (w *World) write(columns []*Column, site int, rows []int) []byte {
	s := w.Styles[site]
	if s.isReversed {
		slices.Reverse(columns)
	}

	header := func(c *Column) string { return s.header(cmp.Or(c.headerAt[site], c.Header), columns) }
	if s.isWorkbook {
		return s.workbook(columns, header, site, rows)
	}

	var text strings.Builder
	writeLine := func(cell func(c *Column) string) {
		var cells []string
		for _, c := range columns {
			cells = append(cells, s.quote(cell(c)))
		}
		text.WriteString(strings.Join(cells, cmp.Or(s.separator, ",")) + "\n")
	}

	writeLine(header)
	for _, row := range rows {
		writeLine(func(c *Column) string { return s.cell(c, site, c.Values[row]) })
	}
	return s.encode(text.String())
}

func (s Style) header(text string, columns []*Column) string {
	differsInCase := func(c *Column) bool { return c.Header != text && strings.EqualFold(c.Header, text) }
	if s.hasCapitalHeaders && !slices.ContainsFunc(columns, differsInCase) {
		return strings.ToUpper(text)
	}
	return text
}

func (s Style) cell(c *Column, site int, x float64) string {
	switch own := c.cellAt[site]; {
	case math.IsNaN(x):
		return cmp.Or(c.gapAt[site], s.gap)
	case own != nil && own(x) != "":
		return own(x)
	case c.Levels == nil:
		return s.number(c.format, x)
	}

	text := c.Levels[int(x)]
	if s.hasCapitalLevels {
		text = strings.ToUpper(text)
	}
	if s.isPadded {
		text += " "
	}
	return text
}

var (
	ungrouped = regexp.MustCompile(`^(-?\d+)(\d{3})`)
	swapMarks = strings.NewReplacer(".", ",", ",", ".")
)

func (s Style) number(format string, x float64) string {
	text := fmt.Sprintf(format, x)
	if s.trimsZeros {
		text = strconv.FormatFloat(x, 'f', -1, 64)
	}
	if s.hasFloats && !strings.ContainsAny(text, ".e") {
		text += ".0"
	}
	for s.groupsThousands && ungrouped.MatchString(text) {
		text = ungrouped.ReplaceAllString(text, "$1,$2")
	}
	if s.hasDecimalComma {
		text = swapMarks.Replace(text)
	}
	return text
}

func (s Style) quote(cell string) string {
	if s.isQuoted || strings.ContainsAny(cell, "\"\n"+cmp.Or(s.separator, ",")) {
		return `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
	}
	return cell
}

func (s Style) encode(text string) (data []byte) {
	if s.hasByteOrderMark || s.isUTF16 {
		text = "\ufeff" + text
	}
	if !s.isUTF16 {
		return []byte(text)
	}

	for _, unit := range utf16.Encode([]rune(text)) {
		data = binary.LittleEndian.AppendUint16(data, unit)
	}
	return data
}

// ExportScaled is [World.Export] with the values of a numeric column multiplied by a whole factor.
func (w *World) ExportScaled(site int, rows []int, c *Column, factor int) []byte {
	values := c.Values
	defer func() { c.Values = values }()

	c.Values = nil
	for _, x := range values {
		c.Values = append(c.Values, x*float64(factor))
	}
	return w.Export(site, rows)
}

// HeaderAt returns the header of a column in a site's file.
func (w *World) HeaderAt(site int, c *Column) string {
	return w.Styles[site].header(cmp.Or(c.headerAt[site], c.Header), w.Columns)
}
