package drawn

import (
	"archive/zip"
	"bytes"
	"fmt"
	"html"
	"strings"
	"time"
)

// workbookParts has all parts of a workbook but its sheet. It counts days from 1904. Style 1 is a date, and style 2 one with milliseconds.
var workbookParts = [][2]string{
	{"_rels/.rels", relationship("officeDocument", "xl/workbook.xml")},
	{"xl/_rels/workbook.xml.rels", relationship("worksheet", "worksheets/sheet1.xml")},
	{"xl/workbook.xml", `<workbook ` + spreadsheetSpace + ` xmlns:r="` + relationshipTypes + `"><workbookPr date1904="1"/>` +
		`<sheets><sheet name="patients" sheetId="1" r:id="r1"/></sheets></workbook>`},
	{"xl/styles.xml", `<styleSheet ` + spreadsheetSpace + `><numFmts><numFmt numFmtId="164" formatCode="yyyy-mm-dd hh:mm:ss.000"/></numFmts>` +
		`<cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="164"/></cellXfs></styleSheet>`},
}

const (
	spreadsheetSpace  = `xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`
	relationshipTypes = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
)

func relationship(kind, target string) string {
	return fmt.Sprintf(`<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">`+
		`<Relationship Id="r1" Type="%s/%s" Target="%s"/></Relationships>`, relationshipTypes, kind, target)
}

// workbook returns a site's rows as an Excel workbook.
func (s Style) workbook(columns []*Column, header func(*Column) string, site int, rows []int) []byte {
	var sheet strings.Builder
	sheet.WriteString("<worksheet " + spreadsheetSpace + "><sheetData><row>")
	for _, c := range columns {
		sheet.WriteString(textCell(header(c)))
	}
	for _, row := range rows {
		sheet.WriteString("</row><row>")
		for _, c := range columns {
			sheet.WriteString(s.storedCell(c, site, c.Values[row]))
		}
	}
	sheet.WriteString("</row></sheetData></worksheet>")

	// A buffer takes everything.
	var data bytes.Buffer
	archive := zip.NewWriter(&data)
	for _, part := range append([][2]string{{"xl/worksheets/sheet1.xml", sheet.String()}}, workbookParts...) {
		w, _ := archive.CreateHeader(&zip.FileHeader{Name: part[0]})
		_, _ = w.Write([]byte(part[1]))
	}
	_ = archive.Close()
	return data.Bytes()
}

// storedCell returns a cell's XML. Sites alternate between the two ways of storing a date.
func (s Style) storedCell(c *Column, site int, x float64) string {
	text := s.cell(c, site, x)
	day, notADate := time.Parse(time.DateOnly, strings.TrimSpace(text))
	switch {
	case notADate == nil && site%2 == 0:
		return fmt.Sprintf(`<c s="2"><v>%v</v></c>`, day.Sub(time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)).Hours()/24+0.25)
	case notADate == nil:
		return `<c s="1" t="d"><v>` + day.Format(time.RFC3339) + "</v></c>"
	case c.Levels == nil && text == s.number(c.format, x):
		return "<c><v>" + fmt.Sprintf(c.format, x) + "</v></c>"
	case c.Role == Other && text != "" && strings.Trim(text, "0123456789") == "":
		return "<c><v>" + text + "</v></c>"
	}
	return textCell(text)
}

func textCell(text string) string {
	return `<c t="inlineStr"><is><t xml:space="preserve">` + html.EscapeString(text) + "</t></is></c>"
}
