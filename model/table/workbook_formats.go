package table

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"regexp"
	"strings"
)

// Identifiers of the formats that replace a workbook's own. No format has noFormat, which leaves cells as they are stored.
const (
	noFormat = 1_000_000 + iota
	dateFormat
	momentFormat
)

// plainStyles returns a styles part with the same cell styles, in which dates look like 2026-05-31 and numbers have all their digits.
// Only its format distinguishes a date from a number. It also fills p.formats.
func (p *workbookPackage) plainStyles() ([]byte, error) {
	type format struct {
		ID   int    `xml:"numFmtId,attr"`
		Code string `xml:"formatCode,attr,omitempty"`
	}
	var styles struct {
		XMLName xml.Name
		Formats []format `xml:"numFmts>numFmt"`
		Cells   []format `xml:"cellXfs>xf"`
	}
	if p.styles != "" && p.parts[partName(p.styles)].UncompressedSize64 > 0 {
		if err := p.decode(p.styles, &styles); err != nil {
			return nil, err
		}
	}

	codes := map[int]string{}
	for _, f := range styles.Formats {
		codes[f.ID] = f.Code
	}
	for i, cell := range styles.Cells {
		p.formats = append(p.formats, shownAs(cell.ID, codes[cell.ID]))
		switch p.formats[i] {
		case asDate:
			styles.Cells[i].ID = dateFormat
		case asMoment:
			styles.Cells[i].ID = momentFormat
		case asNumber, asInstant: // see correctText for the second
			styles.Cells[i].ID = noFormat
		}
	}

	styles.XMLName = xml.Name{Space: "http://schemas.openxmlformats.org/spreadsheetml/2006/main", Local: "styleSheet"}
	styles.Formats = append(styles.Formats, format{dateFormat, "yyyy-mm-dd"}, format{momentFormat, "yyyy-mm-dd hh:mm:ss"})
	var out bytes.Buffer
	if err := xml.NewEncoder(&out).Encode(styles); err != nil {
		return nil, fmt.Errorf("rewrite the styles of the Excel workbook: %w", err)
	}
	return out.Bytes(), nil
}

// shown says how a format shows a number.
type shown int

const (
	asNumber shown = iota
	asDate
	asMoment  // a date with a time
	asInstant // the same with fractions of a second
	asTime    // of the day, or a duration: these stay as they look
)

var (
	literal = regexp.MustCompile(`"[^"]*"|\\.|_.|\*.|\[[^\]]*\]`) // parts of a format that stand for themselves, colours and languages
	elapsed = regexp.MustCompile(`(?i)\[[hms]+\]`)

	secondsWithFraction = regexp.MustCompile(`s[.,]?0+`)
)

// shownAs classifies a number format. A built-in format has no code, and is known by its identifier (ECMA-376, part 1, numFmt).
func shownAs(id int, code string) shown {
	switch {
	case code == "" && (id >= 14 && id <= 17 || id >= 27 && id <= 31 || id == 36 || id >= 50 && id <= 58):
		return asDate
	case code == "" && id == 22:
		return asMoment
	case code == "" && (id >= 18 && id <= 21 || id >= 45 && id <= 47), elapsed.MatchString(code):
		return asTime
	}

	// Only the first section of a code counts. A lone m may be the month or the minute, so it decides nothing.
	code, _, _ = strings.Cut(strings.ToLower(literal.ReplaceAllString(code, "")), ";")
	date := strings.ContainsAny(code, "yd") || strings.Contains(code, "mmm")
	clock := strings.ContainsAny(code, "hs")
	switch {
	case date && secondsWithFraction.MatchString(code):
		return asInstant
	case strings.Contains(code, "general"), strings.ContainsAny(code, "0#?@"), !date && !clock:
		return asNumber
	case date && clock:
		return asMoment
	case date:
		return asDate
	}
	return asTime
}
