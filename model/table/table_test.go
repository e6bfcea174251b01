package table

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// readText reads a table, and returns the report as people see it.
func readText(t testing.TB, dictionary, mapping, text string) (*Table, *Report) {
	t.Helper()
	d, m := parse(t, dictionary, mapping)
	m.File = "ward.csv"
	table, report, err := Read([]byte(text), m, d)
	if err != nil {
		t.Fatal(err)
	}
	return table, report
}

// TestFindings checks what people read about a table.
func TestFindings(t *testing.T) {
	const number, category = "x = { range = [0, 20] }", "x = { levels = ['female', 'male'] }"
	many := func(header, cell string, n int) string { return header + strings.Repeat("\n"+cell, n) }
	for name, c := range map[string]struct {
		dictionary string
		mapping    string
		text       string
		want       string
	}{
		"levels": {category, "", many("x", "w", 902) + many("", "m", 874),
			`decide   x  "w" in 902 rows and "m" in 874 are not levels: recode.x = { w = "female", m = "male" }`},
		"a rare text": {category, "", many("x", "male", 9) + "\nMeier",
			"decide   x  the value in 1 row is not a level (line 11): data check --show prints the texts that fewer than 5 patients share"},
		"rare texts": {number, "", "x\n1\n2\nhigh\nlow\nlow\n3\n4",
			"decide   x  2 different values in 3 rows are not numbers"},
		"rare texts beside a common one": {category, "", many("x", "w", 9) + "\nMeier\nHuber",
			`decide   x  "w" in 9 rows and 2 other values in 2 rows are not levels`},
		"words for missing": {number, "", "x\n1\nN/A\nn.d.\nnan\n-\n2",
			`"N/A" in 1 row (line 3), "n.d." in 1 (line 4), "nan" in 1 (line 5) and "-" in 1 (line 6) are not numbers: missing = ["N/A", ` +
				`"n.d.", ` +
				`"nan", "-"]`},
		"another unit": {"x = { label = 'HbA1c', unit = '%', range = [3, 20] }", "", "x\n52\n61\n7\n70",
			"decide   x  3 of 4 values are above 20 % (lines 2, 3, 5): is it mmol/mol? column.x = \"x * 0.09148 + 2.152\""},
		"out of range": {number, "", "x\n1\n2\n3\n30",
			"noted    x  1 of 4 values is above 20, and not used (line 5)"},
		"rounded": {"x = { range = [0, 20], step = 1 }", "", "x\n1.5\n2\n3", "noted    x  is rounded to 1 in 1 row"},
		"missing": {number, "", "x,y\n1,2\n,3\n,4", "left out x is missing in 2 rows"},
		"no column": {number, "", "y,xx\n1,2",
			`decide   x  no column has this name: column.x = "…", or "" if it is not in this table`},
		"likely column": {"age = { range = [0, 120] }", "", "Nummer,Alter\n1,2", `column.age = "Alter"`},
		"two columns":   {number, "", "x,x\n1,2", `decide   x  2 columns are called "x": give them different names`},
		"long rows": {number, "", "x,y\n1,2\n4,5,6\n7,8",
			"decide 3 instead of 2 cells in 1 row (line 3): a cell that contains the separator or a line break must be quoted"},
		"a broken row":   {number, "", "x,y,z\n1,2,3\n1,no\nyes,3\n7,8,9\n", "decide 2 instead of 3 cells in 1 row (line 4)"},
		"a remark below": {number, "", "x,y,z\n1,2,3\n(1 row)\n", "noted 1 line below the table left out"},
		"a title": {number, "", "Bericht 2024\n\nx;y;z\n1;2;3\n50;5;6\n4;5;6\n",
			"noted 2 lines above the columns' names left out noted x 1 of 3 values is above 20, and not used (line 5)"},
		"short rows": {number, "", "x,y,z,u\n1,2,3,4\n1,2\n3,4\n1,2,3,4",
			"noted      2 rows without the last cells, which are taken as empty (lines 3, 4)"},
		"a table cut off": {number, "", "x,y,z\n1,2,3\n3,4", "decide     the table ends within a row: is the file complete?"},
		"an empty row":    {number, "", "x,y\n1,2\n,\n4,5", "noted      1 row without any value left out, between others"},
		"days or months": {"x = { range = [2000-01-01, 2030-01-01] }", "", "x\n05/07/2024",
			"does the day or the month come first?: if the day does, write dates = \"dd/mm/yyyy\""},
		"a mapped typo": {number, "column.x = 'Atler'", "Alter\n1",
			`decide   x  column.x = "Atler": the table has no such column; did you mean Alter?`},
		"a strange name": {number, "column.y = 'x'", "x\n1", "noted    y  in table.toml is not a variable of this dictionary"},
		"a bad recoding": {category, "recode.x = { w = 'femal' }", "x\nw",
			`"w" becomes "femal", which is not a level; write one of female, male, or "" for missing`},
		"a bad recoding of a date": {"x = { range = [2020-01-01, 2030-01-01] }", "recode.x = { open = '31.12.2026' }", "x\nopen\n2026-01-02",
			`"open" becomes "31.12.2026", which is not a date such as 2026-05-31`},
		"an unclear mark": {"x = { range = [0, 2000] }", "", "x;y\n1,234;1",
			`noted    x  has a comma or point before three digits in 1 row, and is read as with decimal = ","`},
		"a doubtful code": {"x = { range = [0, 200], missing = [99] }", "column.x = 'y*1'", "y\n99\n5",
			`noted    x  1 row of column "y" hold a number that means missing in the dictionary`},
		"nothing comes": {number, "column.x = '1/y'", "y\n0\n5",
			"noted    x  cannot be computed, such as a division by 0, in 1 row: no value there (line 2)"},
		"two marks": {number, "decimal = ','", "x;y\n1,5;1\n2,5;2\n3.5;3", "decide   x  the value in 1 row is not a number (line 4)"},
		"damage":    {category, "", "x,y\nmale,M\ufffdller", "1 characters could not be read and are �"},
	} {
		t.Run(name, func(t *testing.T) {
			_, report := readText(t, "[variable]\n"+c.dictionary, c.mapping, c.text)
			oneBlank := func(text string) string { return strings.Join(strings.Fields(text), " ") }
			if got := report.Text(false); !strings.Contains(oneBlank(got), oneBlank(c.want)) {
				t.Errorf("%s\nwant %s", got, c.want)
			}
		})
	}
}

// TestDictionary checks that mistakes are found before there is any table, and name their line.
func TestDictionary(t *testing.T) {
	for text, want := range map[string]string{
		"":                                                              "the dictionary has no variable: add a section [variable]",
		"x = { range = [0, 1], steps = 1 }":                             `line 2: unknown key "variable.x.steps"; did you mean "variable.x.step"?`,
		"x = {}":                                                        "line 2: x: write range = [min, max]",
		"\nx = { range = [1, 0] }":                                      "line 3: x: range: the first value must be smaller",
		"x = { range = [0, 2024-01-01] }":                               "line 2: x: range: one end is a date and the other a number",
		"x = { range = [0, 1], levels = ['a'] }":                        "line 2: x: it has both a range, which is for numbers, and levels",
		"x = { range = [0, 1], codes = [1] }":                           "line 2: x: codes belong to levels",
		"x = { range = [0, 1], step = 2 }":                              "line 2: x: step: it must be positive",
		"x = { levels = ['a'] }":                                        "line 2: x: levels: a category needs at least two levels",
		"x = { levels = ['1', '1.0'] }":                                 "line 2: x: levels: a level is empty or listed twice",
		"x = { levels = ['a', 'b'], codes = [1] }":                      "line 2: x: codes: there are 1 for 2 levels",
		"x = { levels = ['0', '1'], codes = [1, 0] }":                   `line 2: x: codes: "0" is a level, and the code of another one`,
		"'x y' = { range = [0, 1] }":                                    "line 2: x y: the name of a variable must begin with a letter",
		"x = { range = [0, 1], value = 'x/2' }":                         "line 2: x: value: it is computed from itself",
		"x = { range = [0, 1], value = 'y/2' }\ny = { range = [0, 1] }": "line 2: x: value: y is defined further below: move it up",
		"x = { range = [0, 1], value = 'sqr(y)' " +
			"}": `line 2: x: value: column 1: unknown function "sqr"; did you mean "sqrt"?`,
		"x = { range = [0, 1] }\n[population]\nold = 'x + 1'":              "line 4: old: column 3: (x + 1) is not a condition",
		"x = { levels = ['a', 'b'] }\n[population]\nold = \"x == 'c'\"":    `line 4: old: column 6: unknown level "c"`,
		"x = { levels = ['a', 'b'] }\n[population]\nold = \"y == 'c'\"":    "",
		"x = { range = [0, 1] }\n[population]\nold = \"y > '2024-01-01'\"": "",
	} {
		_, err := ParseDictionary([]byte("[variable]\n" + text))
		if want == "" && err != nil || want != "" && (err == nil || !strings.HasPrefix(err.Error(), want)) {
			t.Errorf("%s\n%v, want %s", text, err, want)
		}
	}
}

// TestMappingErrors checks the errors of a table.toml.
func TestMappingErrors(t *testing.T) {
	for text, want := range map[string]string{
		"separator = 'ab'":            "line 1: separator: write one character",
		"\ndecimal = ';'":             "line 2: decimal: write \".\" or \",\"",
		"dates = 'mm/yyyy'":           "line 1: dates: write \"dd/mm/yyyy\"",
		"columns = ['a', 'a']":        "line 1: columns: two have the name a",
		"file = 'a'\ncommand = ['b']": "line 2: command: write file",
		"recode.x = { a = [1] }":      "line 1: x: \"a\": [1] is neither a number nor a string",
	} {
		if _, err := ParseMapping([]byte(text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

// TestUnreadable checks tables that cannot be read at all. The error says what to do.
func TestUnreadable(t *testing.T) {
	for name, c := range map[string]struct{ mapping, text, want string }{
		"a workbook":       {"", "\xd0\xcf\x11\xe0", "it is an old Excel workbook (.xls)"},
		"nothing":          {"", "", "it is empty"},
		"an open quote":    {"", "x,y\n1,\"2\n3,4", "line 2: a quote is opened and never closed"},
		"a quote too many": {"", "x,y\n1,\"a\"b\"\n3,4", "line 2: text follows a closing quote"},
		"no names":         {"", "63,1,145\n67,0,160", "line 1 holds values where the columns' names are expected: write columns = "},
		"no names, texts":  {"", "Meier,w,ja\nHuber,w,nein\nKunz,m,ja", "line 1 holds values"},
		"names for others": {"columns = ['x']", "1,2", "line 1 has 2 columns, but `columns` in table.toml lists 1 names"},
		"not a text file":  {"", "\x01\x00\x00\x00\x07\x00\x00\x03", "it is not a text file"},
		"damaged UTF-8":    {"", "x,name\n1,Jörg Müller\n2,M\xfcller", "line 3 is not UTF-8"},
		"an encoding":      {"encoding = 'latin'", "x", "encoding = \"latin\" is not known"},
	} {
		d, m := parse(t, "[variable]\nx = { range = [0, 1] }", c.mapping)
		if _, _, err := Read([]byte(c.text), m, d); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
}

// TestRareTextsStay checks that a text that fewer than 5 rows share is printed only with --show.
func TestRareTextsStay(t *testing.T) {
	_, report := readText(t, "[variable]\nx = { levels = ['female', 'male'] }", "", "x\nMeier\nHuber\nHuber")
	if text := report.Text(false) + report.Err().Error() + fmt.Sprintf("%+v",
		report.Findings[0].Message+report.Findings[0].Hint); strings.Contains(text, "Meier") {
		t.Error(text)
	}
	if text := report.Text(true); !strings.Contains(text, `"Meier" line 2`) || !strings.Contains(text, `"Huber" lines 3, 4`) {
		t.Error(text)
	}
	if text := report.Text(true); !strings.Contains(text, `recode.x = { Huber = "…", Meier = "…" }`) || strings.Contains(text, "--show") {
		t.Error(text)
	}
}

// TestValuesAndPopulations checks that names that are not variables are columns of the table.
func TestValuesAndPopulations(t *testing.T) {
	const dictionary = `
[variable]
age = { range = [18, 110], step = 1 }
bmi = { unit = "kg/m²", value = "weight / (height/100)^2", range = [10, 80], step = 0.1 }
[population]
adults = "age >= 18 and type != 'Typ 1'"
`
	table, report := readText(t, dictionary, "column.height = 'metres * 100'",
		"age,weight,metres,type\n40,80,2,Typ 2\n41,,1.8,Typ 1\n,70,1.7,Typ 2\n50,90,NA,Typ 2")
	if got, want := fmt.Sprint(table.Columns["bmi"]), "[20 NaN 24.2 NaN]"; got != want {
		t.Errorf("%v, %v, want %q", got, report.Text(true), want)
	}
	adults, err := table.Restrict("adults")
	if err != nil || adults.Rows != 2 || fmt.Sprint(adults.Columns["age"]) != "[40 50]" {
		t.Errorf("%+v, %v", adults, err)
	}
	if last, err := table.Select(func(row int) bool { return row == 3 }).Restrict("adults"); err != nil || last.Rows != 1 {
		t.Errorf("%+v, %v", last, err)
	}
	_, err = table.Restrict("adulst")
	if want := "did you mean adults?"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

// draftTogether drafts one dictionary for several tables, and returns it with the mapping of each.
func draftTogether(ctx context.Context, tables []*Mapping) (*Dictionary, []*Mapping, []LeftOut, error) {
	draft := &drafter{unattended: true}
	for _, m := range tables {
		s, err := m.sheet(ctx, nil)
		if err != nil {
			return nil, nil, nil, err
		}
		draft.add(s, m)
	}
	_, _, err := draft.draft()
	return draft.dictionary, draft.mappings, draft.left, err
}

// TestOneDraftOfSeveralTables drafts the common columns of all tables. Their ranges cover the values of each.
func TestOneDraftOfSeveralTables(t *testing.T) {
	dir := t.TempDir()
	var tables []*Mapping
	for _, text := range []string{
		"age,arm,ward\n" + strings.Repeat("31,new,1\n58,usual,2\n33.5,new,3\n", 5) + "40,rare,1\n",
		"Age;arm\n" + strings.Repeat("81;usual\n58;none of both\n62;usual\n", 6),
	} {
		m := &Mapping{File: fmt.Sprint(len(tables), ".csv"), Folder: dir}
		if err := os.WriteFile(m.Path(), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		tables = append(tables, m)
	}
	d, mappings, gone, err := draftTogether(t.Context(), tables)
	if err != nil {
		t.Fatal(err)
	}
	if age := d.Find("age"); len(d.Variables) != 2 || age.Range != [2]float64{30, 90} || len(d.Find("arm").Levels) != 3 {
		t.Errorf("%+v", d.Variables)
	}
	if len(gone) != 1 || gone[0].Column != "ward" {
		t.Error(gone)
	}
	for _, m := range mappings {
		_, report, err := Open(t.Context(), m, d)
		if err != nil || report.Err() != nil {
			t.Error(err, report.Err())
		}
		if m.File == "0.csv" && !strings.Contains(report.Text(false), "noted    arm  the value in 1 row is not a level") {
			t.Error(report.Text(false))
		}
	}
}

// TestSetRange checks that ranges end at round numbers beyond all values, and leave out codes far from them.
func TestSetRange(t *testing.T) {
	many := func(x float64, more ...float64) []float64 { return append(slices.Repeat([]float64{x}, 5), more...) }
	for _, c := range []struct {
		values  []float64
		want    [2]float64
		step    float64
		missing string
	}{
		{[]float64{20, 43, 97}, [2]float64{10, 100}, 1, "[]"},
		{[]float64{20, 43, 100}, [2]float64{10, 110}, 1, "[]"},
		{[]float64{4.3, 7, 12.9, 999}, [2]float64{4, 13}, 0.1, "[999]"},
		{[]float64{43, 63, 99}, [2]float64{40, 100}, 1, "[]"},
		{many(99, 4, 12, 20), [2]float64{0, 30}, 1, "[99]"},
		{many(0, 18.2, 33, 50), [2]float64{0, 60}, 0.1, "[]"},
		{many(0, 1, 2, 4), [2]float64{0, 5}, 1, "[]"},
		{[]float64{-9, 1, 2, 4}, [2]float64{0, 5}, 1, "[-9]"},
		{[]float64{-3.5, 1.25}, [2]float64{-4, 2}, 0.01, "[]"},
		{[]float64{1.55, 1.99}, [2]float64{1.5, 2}, 0.01, "[]"},
		{[]float64{5, 5}, [2]float64{4, 6}, 1, "[]"},
	} {
		var v Variable
		v.setRangeOf(spreadOf(c.values, 1), false, false)
		if v.Range != c.want || v.Step != c.step || fmt.Sprint(v.Missing) != c.missing {
			t.Errorf("%v: %v by %v, missing %v; want %v by %v, %s", c.values, v.Range, v.Step, v.Missing, c.want, c.step, c.missing)
		}
	}
}

// TestDayNumber compares with package time over 800 years.
func TestDayNumber(t *testing.T) {
	day := time.Date(1599, 12, 25, 0, 0, 0, 0, time.UTC)
	for ; day.Year() < 2401; day = day.AddDate(0, 0, 1) {
		if got, ok := dayNumber(day.Year(), int(day.Month()), day.Day()); !ok || got != math.Floor(float64(day.Unix())/secondsOfDay) {
			t.Fatalf("%s is %v, %v", day, got, ok)
		}
	}
	for _, wrong := range [][3]int{{2023, 2, 29}, {1900, 2, 29}, {2024, 4, 31}, {2024, 13, 1}, {2024, 1, 0}, {0, 1, 1}} {
		if _, ok := dayNumber(wrong[0], wrong[1], wrong[2]); ok {
			t.Errorf("%v is a day", wrong)
		}
	}
}

// TestDescribeColumns checks what each column becomes in the drafted dictionary, or why it is left out.
func TestDescribeColumns(t *testing.T) {
	for name, c := range map[string]struct {
		cell func(i int) string
		want string
	}{
		"weight": {func(i int) string { return fmt.Sprintf("%d.5 kg", 50+i) },
			`weight = { label = "weight", unit = "kg", range = [50, 100], step = 0.1 }`},
		"CRP (mg/l)": {func(i int) string { return []string{fmt.Sprint(i), "<1"}[i%7/6] },
			`crp = { label = "CRP", unit = "mg/l", range = [0, 50], step = 1 }`},
		"smoker": {func(i int) string { return []string{"yes", "no", "NA"}[i%3] },
			`smoker = { label = "smoker", levels = ["no", "yes"] }`},
		"NYHA": {func(i int) string { return fmt.Sprint(1 + i%4) }, `nyha = { label = "NYHA", range = [0, 5], step = 1 }`},
		"admitted": {func(i int) string { return fmt.Sprintf("%02d/03/2024", 1+i%28) },
			`admitted = { label = "admitted", range = [2024-01-01, 2025-01-01] }`},
		"case": {func(i int) string { return fmt.Sprint(7000 + i) }, "it numbers the rows, as an identifier does"},
		"leucocytes": {func(i int) string { return fmt.Sprintf("%d.%03d", 3+i%9, 7*i) },
			`leucocytes = { label = "leucocytes", range = [2000, 12000], step = 1 }`},
		"Patient-ID": {func(i int) string { return fmt.Sprint(i % 9) }, "it identifies patients or cases"},
		"remark":     {func(i int) string { return fmt.Sprint("seen by ", i) }, "it is free text, or an identifier"},
		"unit":       {func(int) string { return "ICU" }, `all rows have "ICU"`},
		"nothing":    {func(int) string { return "" }, "it is empty"},
	} {
		text := "other;" + name + "\n"
		for i := range 50 {
			text += fmt.Sprintf("%d,5;%s\n", i%7, c.cell(i))
		}
		m := &Mapping{File: filepath.Join(t.TempDir(), "ward.csv")}
		if err := os.WriteFile(m.File, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		draft, err := Describe(t.Context(), m, nil)
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(strings.Fields(draft.Dictionary), " ") + fmt.Sprint(draft.LeftOut)
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: %s\nwant %s", name, got, c.want)
		}
	}
}
