package table

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"fmt"
	"html"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// testCell is a cell as Excel shows it. xml has its attributes and content, unless it is a text.
type testCell struct{ text, xml string }

func numberCell(x float64) testCell {
	return testCell{plainNumber(x), "><v>" + plainNumber(x) + "</v>"}
}

func dateCell(day float64) testCell {
	return testCell{dayText(day), ` s="1"><v>` + plainNumber(day+25569) + "</v>"}
}

func textCells(texts ...string) (cells []testCell) {
	for _, text := range texts {
		cells = append(cells, testCell{text: text})
	}
	return cells
}

// testBook writes workbooks without a library, in the ways in which programs differ.
type testBook struct {
	sheets [][][]testCell
	folder string // of the parts; xl if empty
	format string // of style 2; style 1 is a date
	is1904 bool

	inline, noStyles, recalculates bool
	hidden                         []int                   // lines
	behind                         string                  // XML behind the rows of the first sheet
	edit                           func(xml string) string // of the first sheet
}

func (b testBook) sheetXML(rows [][]testCell, shared *[]string) string {
	var out strings.Builder
	for i, row := range rows {
		fmt.Fprintf(&out, `<row r="%d" hidden="%t">`, i+1, slices.Contains(b.hidden, i+1))
		for j, cell := range row {
			name := fmt.Sprintf(`<c r="%c%d"`, 'A'+j, i+1)
			switch {
			case cell.xml != "":
				out.WriteString(name + cell.xml + "</c>")
			case cell.text == "":
			case b.inline:
				out.WriteString(name + ` t="inlineStr"><is><t>` + html.EscapeString(cell.text) + "</t></is></c>")
			default:
				fmt.Fprintf(&out, `%s t="s"><v>%d</v></c>`, name, len(*shared))
				*shared = append(*shared, "<si><t>"+html.EscapeString(cell.text)+"</t></si>")
			}
		}
		out.WriteString("</row>")
	}
	return "<sheetData>" + out.String() + "</sheetData>"
}

func (b testBook) bytes(t testing.TB) []byte {
	t.Helper()
	const (
		main  = ` xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`
		types = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
		list  = `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">%s</Relationships>`
	)
	relation := func(id, kind, target string) string {
		return fmt.Sprintf(`<Relationship Id="%s" Type="%s/%s" Target="%s"/>`, id, types, kind, target)
	}
	folder := b.folder
	if folder == "" {
		folder = "xl"
	}

	parts := map[string]string{"_rels/.rels": fmt.Sprintf(list, relation("r", "officeDocument", folder+"/workbook.xml"))}
	var shared []string
	var sheets, related string
	for i, rows := range b.sheets {
		xml := b.sheetXML(rows, &shared)
		if i == 0 {
			xml += b.behind
		}
		xml = "<worksheet" + main + ">" + xml + "</worksheet>"
		if i == 0 && b.edit != nil {
			xml = b.edit(xml)
		}
		id := fmt.Sprint("sheet", i+1)
		parts[folder+"/worksheets/"+id+".xml"] = xml
		sheets += fmt.Sprintf(`<sheet name="%d" sheetId="%d" r:id="%s"/>`, 2023+i, i+1, id)
		related += relation(id, "worksheet", "worksheets/"+id+".xml")
	}
	if !b.inline {
		parts[folder+"/sharedStrings.xml"] = "<sst" + main + ">" + strings.Join(shared, "") + "</sst>"
		related += relation("t", "sharedStrings", "sharedStrings.xml")
	}
	if !b.noStyles {
		parts[folder+"/styles.xml"] = fmt.Sprintf(`<styleSheet%s><numFmts><numFmt numFmtId="164" formatCode="%s"/></numFmts>`+
			`<cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="164"/></cellXfs></styleSheet>`, main, b.format)
		related += relation("s", "styles", "styles.xml")
	}
	parts[folder+"/_rels/workbook.xml.rels"] = fmt.Sprintf(list, related)
	parts[folder+"/workbook.xml"] = fmt.Sprintf(`<workbook%s xmlns:r="%s"><workbookPr date1904="%t"/><sheets>%s</sheets>`+
		`<calcPr fullCalcOnLoad="%t"/></workbook>`, main, types, b.is1904, sheets, b.recalculates)

	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, name := range sortedKeys(parts) {
		w, err := archive.Create(name)
		require.NoError(t, err)
		_, err = w.Write([]byte(parts[name]))
		require.NoError(t, err)
	}
	require.NoError(t, archive.Close())
	return out.Bytes()
}

const wardDictionary = `[variable]
age = { range = [0, 120] }
admitted = { range = [2000-01-01, 2030-01-01] }
sex = { levels = ["female", "male"] }
platelets = { range = [0, 900000] }
bmi = { range = [10, 80] }`

// ward invents patients below their names, with gaps in the last columns.
func ward(random *rand.Rand, patients int) [][]testCell {
	rows := [][]testCell{textCells("patient_id", "age", "admitted", "sex", "platelets", "bmi")}
	for i := range patients {
		row := []testCell{
			{text: fmt.Sprint("P-", i)}, numberCell(float64(20 + random.IntN(70))), dateCell(float64(19_000 + random.IntN(900))),
			{text: []string{"female", "male"}[random.IntN(2)]}, numberCell(float64(100_000 + 100*random.IntN(3000))),
			numberCell(float64(18_001+random.IntN(20_000)) / 1000),
		}
		if i > 0 && random.IntN(3) == 0 {
			clear(row[1+random.IntN(5):])
		}
		rows = append(rows, row)
	}
	return rows
}

func asCSV(rows [][]testCell) []byte {
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	for _, row := range rows {
		record := make([]string, max(6, len(row)))
		for i, cell := range row {
			record[i] = cell.text
		}
		_ = w.Write(record)
	}
	w.Flush()
	return out.Bytes()
}

// patientsOf returns the patients of a file as text, or why it cannot be used.
func patientsOf(t testing.TB, data []byte, m *Mapping) (string, error) {
	t.Helper()
	d, _ := parse(t, wardDictionary, "")
	table, report, err := Read(data, m, d)
	if err == nil {
		err = report.Err()
	}
	if err != nil {
		return "", err
	}
	return string(table.CSV(d.names())), nil
}

// forms are ways in which people decorate or store the same patients.
var forms = []struct {
	name  string
	apply func(rows [][]testCell) [][]testCell
}{
	{"numbers as German texts", func(rows [][]testCell) [][]testCell {
		for i, row := range rows[1:] {
			if i%2 == 0 && row[4].text != "" {
				row[4] = testCell{text: row[4].text[:3] + "." + row[4].text[3:]}
			}
			if row[5].text != "" {
				row[5] = testCell{text: strings.Replace(row[5].text, ".", ",", 1) + "0"[:min(1, strings.Count(row[5].text, "."))]}
			}
			if i%2 == 1 && row[4].xml != "" {
				row[4].xml = "><f>1+1</f>" + row[4].xml[1:]
			}
		}
		return rows
	}},
	{"totals", func(rows [][]testCell) [][]testCell {
		return append(rows, nil, []testCell{{text: "Total"}, {"0", "><f>SUM(B:B)</f><v>0</v>"}}, textCells("Mean", "55"))
	}},
	{"a remark", func(rows [][]testCell) [][]testCell { return append(rows, textCells("Source: the ward's registry")) }},
	{"a heading", func(rows [][]testCell) [][]testCell { return slices.Insert(rows, 7, nil, textCells("Second floor")) }},
	{"units", func(rows [][]testCell) [][]testCell {
		return slices.Insert(rows, 1, textCells("", "years", "", "", "/µl"))
	}},
	{"group titles", func(rows [][]testCell) [][]testCell {
		return slices.Insert(rows, 0, textCells("Patient", "", "", "", "Laboratory"))
	}},
	{"a title", func(rows [][]testCell) [][]testCell { return slices.Insert(rows, 0, textCells("Ward 3 & 4"), nil) }},
	{"a margin", func(rows [][]testCell) [][]testCell {
		for i, row := range rows {
			rows[i] = append(make([]testCell, 1), append(row, make([]testCell, 6-len(row))...)...)
		}
		return rows
	}},
}

// TestSamePatientsInEveryForm writes random tables in random combinations of forms, as CSV and as workbooks.
func TestSamePatientsInEveryForm(t *testing.T) {
	long.SkipIfShort(t)

	seeds := uint64(120)
	if long.Run() {
		seeds = 5000
	}

	for seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 52))
		rows := ward(random, 12+random.IntN(30))
		want, err := patientsOf(t, asCSV(rows), &Mapping{})
		require.NoError(t, err)

		var applied []string
		for _, form := range forms {
			if random.IntN(3) == 0 {
				rows = form.apply(rows)
				applied = append(applied, form.name)
			}
		}
		book := testBook{sheets: [][][]testCell{rows}, inline: random.IntN(2) == 0, folder: []string{"", "book"}[random.IntN(4)/3]}
		if random.IntN(3) == 0 { // a code book comes first
			book.sheets = slices.Insert(book.sheets, 0, slices.Repeat([][]testCell{textCells("code", "meaning", "since")}, 90))
		}

		for kind, data := range map[string][]byte{"CSV": asCSV(rows), "workbook": book.bytes(t)} {
			if got, err := patientsOf(t, data, &Mapping{}); got != want {
				t.Fatalf("seed %d, %s with %q: %v\n%s\nwant\n%s", seed, kind, applied, err, got, want)
			}
		}
	}
}

// TestDamagedWorkbook changes each byte of a workbook, and cuts it off at each length.
func TestDamagedWorkbook(t *testing.T) {
	long.SkipIfShort(t)

	random := rand.New(rand.NewPCG(1, 52))
	whole := testBook{sheets: [][][]testCell{ward(random, 12)}}.bytes(t)
	want, err := patientsOf(t, whole, &Mapping{})
	require.NoError(t, err)

	isShort := long.Short(t)
	for at := range whole {
		if isShort && at%7 != 0 {
			continue
		}
		changed := slices.Clone(whole)
		changed[at] ^= byte(1 + random.IntN(255))
		for damage, data := range map[string][]byte{"changed": changed, "cut off": whole[:at]} {
			if got, err := patientsOf(t, data, &Mapping{}); err == nil && got != want {
				t.Fatalf("%s at byte %d:\n%s", damage, at, got)
			}
		}
	}
}

// TestWorkbookDoubts checks what is refused, what a person is asked, and how table.toml answers. A snapshot of an earlier release is
// asked nothing.
func TestWorkbookDoubts(t *testing.T) {
	patients := func(edit func(row []testCell)) [][]testCell {
		rows := ward(rand.New(rand.NewPCG(2, 52)), 20)
		for _, row := range rows[1:] {
			edit(row)
		}
		return rows
	}
	plain := patients(func([]testCell) {})
	one := [][][]testCell{plain}
	replace := func(old, with string) func(string) string {
		return func(xml string) string { return strings.Replace(xml, old, with, 1) }
	}
	formulas := func(xml string) [][][]testCell {
		return [][][]testCell{patients(func(row []testCell) { row[1].xml = xml })}
	}
	merged := patients(func([]testCell) {})
	merged[2][1] = testCell{}
	merged[3][1] = testCell{}
	noted := patients(func([]testCell) {})
	noted[3] = append(noted[3], textCells("", "call back")...)

	for name, c := range map[string]struct {
		book          testBook
		said          string
		refused, asks bool
		answer        string
		rows          int // after the answer
	}{
		"a bare ampersand": {book: testBook{sheets: one, inline: true, edit: replace("P-11", "P&11")}, said: "from row 13", refused: true},
		"a control code": {book: testBook{sheets: one, inline: true, edit: replace("P-11", "P\x0111")},
			said: "from row 13", refused: true},
		"a sheet cut off": {book: testBook{sheets: one, edit: func(xml string) string { return xml[:strings.Index(xml, `<row r="9"`)] }},
			said: "from row 8", refused: true},
		"a lost text": {book: testBook{sheets: one, edit: replace("<v>7</v>", "<v>7000</v>")}, said: "from row 2", refused: true},
		"no results":  {book: testBook{sheets: formulas("><f>1+1</f><v/>")}, said: "never computed in 20 rows", asks: true},
		"zeros":       {book: testBook{sheets: formulas("><f>1+1</f><v>0</v>"), recalculates: true}, said: "never computed", asks: true},
		"real zeros":  {book: testBook{sheets: formulas("><f>1-1</f><v>0</v>")}},
		"a filter": {book: testBook{sheets: one, hidden: []int{3, 4}, behind: `<autoFilter ref="A1:F21"/>`}, said: "a filter hides 2 rows",
			asks: true, answer: "hidden = 'skip'", rows: 18},
		"hidden rows": {book: testBook{sheets: one, hidden: []int{3, 4}}, said: "2 hidden rows count (lines 3, 4)"},
		"another year": {book: testBook{sheets: [][][]testCell{plain, plain[:9]}}, said: `sheet "2024" with the same columns`, asks: true,
			answer: "sheet = '2024'", rows: 8},
		"merged cells": {book: testBook{sheets: [][][]testCell{merged}, behind: `<mergeCells><mergeCell ref="B2:B4"/></mergeCells>`},
			said: "(B2:B4)", asks: true, answer: "merged = 'fill'", rows: 20},
		"a note beside": {book: testBook{sheets: [][][]testCell{noted}}, said: "right of the named columns are left out in 1 row (line 4)"},
		"no styles":     {book: testBook{sheets: [][][]testCell{patients(func(row []testCell) { row[2].xml = "" })}, noStyles: true}},
	} {
		t.Run(name, func(t *testing.T) {
			data := c.book.bytes(t)
			for _, stored := range []Storage{NotStored, StoredEarlier} {
				d, _ := parse(t, wardDictionary, "")
				_, report, err := Read(data, &Mapping{Stored: stored}, d)
				if c.refused {
					if err == nil || !strings.Contains(err.Error(), c.said) {
						t.Errorf("got %v, want %s", err, c.said)
					}
					continue
				}

				require.NoError(t, err)
				asks := report.Err() != nil
				text := report.Text(false)
				if report.Rows != 20 || asks != (c.asks && stored == NotStored) || !strings.Contains(text, c.said) {
					t.Error(text)
				}
			}

			if c.answer != "" {
				table, report := readText(t, wardDictionary, c.answer, string(data))
				ages := table.Columns["age"]
				if report.Err() != nil || table.Rows != c.rows || name == "merged cells" && ages[2] != ages[0] {
					t.Error(report.Text(false))
				}
			}
		})
	}
}
