package table

import (
	"fmt"
	"math"
	"testing"
)

// A column x of each kind.
const (
	aNumber   = "x = { range = [-1000, 100000] }"
	aCategory = "x = { levels = ['no', 'yes'] }"
	aDate     = "x = { range = [2000-01-01, 2030-01-01] }"
)

var nan = math.NaN()

func column(x ...float64) string { return fmt.Sprint(x) }

// valueCase has a dictionary's line for x, a table.toml, a file, and the expected column x.
type valueCase struct {
	dictionary string
	mapping    string
	text       string
	want       string
}

func checkValues(t *testing.T, cases map[string]valueCase) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			table, report := readText(t, "missing = ['NA', '?']\n[variable]\n"+c.dictionary, c.mapping, c.text)
			if err := report.Err(); err != nil {
				t.Fatal(err)
			}
			if got := fmt.Sprint(table.Columns["x"]); got != c.want {
				t.Errorf("%s, want %s\n%s", got, c.want, report.Text(true))
			}
		})
	}
}

func TestNumbers(t *testing.T) {
	checkValues(t, map[string]valueCase{
		"a decimal comma":              {aNumber, "", "x;y\n6,5;1\n7;2", column(6.5, 7)},
		"a decimal comma in quotes":    {aNumber, "", "x,y\n\"6,5\",1\n7,2", column(6.5, 7)},
		"a single column of commas":    {aNumber, "", "x\n6,5\n7,25", column(6.5, 7.25)},
		"thousands with a point":       {aNumber, "", "x;y\n1.234,5;1\n1.234;2\n12;3", column(1234.5, 1234, 12)},
		"thousands with a comma":       {aNumber, "", "x;y\n\"1,234.5\";1\n\"1,234\";2", column(1234.5, 1234)},
		"thousands with an apostrophe": {aNumber, "", "x;y\n1'234.5;1\n12 345.5;2\n1\u202f234.5;3", column(1234.5, 12345.5, 1234.5)},
		"three decimals of all":        {aNumber, "", "x;y\n0,125;1\n1,250;2", column(0.125, 1.25)},
		"the mark that is set":         {aNumber, "decimal = '.'", "x;y\n1.250;1", column(1.25)},
		"an exponent":                  {aNumber, "", "x\n1.20E+02\n1e3", column(120, 1000)},
		"many digits":                  {aNumber, "", "x\n12.345678901234567890\n-0.5", column(12.345678901234567890, -0.5)},
		"blanks around":                {aNumber, "", "x,y\n 98.0 ,1\n\u00a07\u00a0,2", column(98, 7)},
		"missing as a number":          {"x = { range = [-1000, 1000], missing = [999, -9] }", "", "x\n999.0\n-9\n9", column(nan, nan, 9)},
		"missing as a text":            {aNumber, "missing = ['n.d.']", "x\nn.d.\nNA\n9", column(nan, nan, 9)},
		"rounded to the step":          {"x = { range = [0, 20], step = 0.1 }", "", "x\n8.2\n8.249\n8.25", column(8.2, 8.2, 8.3)},
		"out of range": {"x = { range = [0, 20], step = 1 }", "", "x\n8\n20.4\n21\n-1\n3\n4\n5",
			column(8, 20, nan, nan, 3, 4, 5)},
		"an expression": {"x = { range = [0, 20], step = 0.1 }", "column.x = '`HbA1c (mmol/mol)` * 0.09148 + 2.152'",
			"HbA1c (mmol/mol)\n52\n\n70", column(6.9, 8.6)},
		"a number recoded": {aNumber, "recode.x = { '<5' = 2.5, 0 = '' }", "x;y\n<5;1\n0,0;2\n7,5;3", column(2.5, nan, 7.5)},
		"recoded as it stands there": {aNumber, "missing = ['99,9']\nrecode.x = { '98,9' = '' }", "x;y\n98,9;1\n99,90;2\n7,5;3",
			column(nan, nan, 7.5)},
		"a unit behind the number": {"x = { unit = '%', range = [3, 20] }", "", "x,y\n7.5%,1\n8 %,2", column(7.5, 8)},
	})
}

func TestCategoriesAndDates(t *testing.T) {
	checkValues(t, map[string]valueCase{
		"days between dates": {aNumber, "column.x = 'days(Ende - Beginn)'",
			"Beginn;Ende\n28.02.2024;01.03.2024\n31.12.2023 23:50;01.01.2024 00:10", column(2, 1)},
		"a date compared":          {aNumber, "column.x = \"b > '2024-02-29'\"", "a,b\n1,2024-03-01\n1,2024-02-29", column(1, 0)},
		"days between plain dates": {aNumber, "column.x = 'days(b - a)'", "a,b\n20240228,20240301", column(2)},
		"levels":                   {aCategory, "", "x\nno\nyes\nNA", column(0, 1, nan)},
		"codes": {"x = { levels = ['female', 'male'], codes = [2, 1] }", "", "x,y\n2,1\n1.0,1\nmale,1",
			column(0, 1, 1)},
		"accents of two kinds": {"x = { levels = ['männlich', 'weiblich'] }", "", "x\nma\u0308nnlich\nm\u00e4nnlich",
			column(0, 0)},
		"2E1 is a ward": {"x = { levels = ['20', '2E1'] }", "", "x\n2E1\n20.0", column(1, 0)},
		"long identifiers stay apart": {"x = { levels = ['9007199254740993', '9007199254740992'] }", "",
			"x\n9007199254740993\n9007199254740992", column(0, 1)},
		"recoded": {aCategory, "recode.x = { ja = 'yes', nein = 'no', '?' = '' }", "x\nja\nnein\n?",
			column(1, 0, nan)},
		"empty means no":            {aCategory, "recode.x = { '' = 'no' }", "x,y\n,1\nyes,2", column(0, 1)},
		"a condition as a category": {aCategory, "column.x = \"Status == 'tot'\"", "Status\ntot\nlebt\ntot", column(1, 0, 1)},
		"dates": {aDate, "", "x\n2024-02-29\n29.02.2024\n29-FEB-2024\n20240229",
			column(19782, 19782, 19782, 19782)},
		"a date that means missing":      {aDate, "missing = ['01.01.2001']", "x\n2024-02-29\n01.01.2001", column(19782, nan)},
		"the day first, as another says": {aDate, "", "x\n05/07/2024\n13/07/2024", column(19909, 19917)},
		"the month first":                {aDate, "", "x\n07/05/2024\n07/13/2024", column(19909, 19917)},
		"the month first, as is set":     {aDate, "dates = 'mm/dd/yyyy'", "x\n07/05/2024", column(19909)},
	})
}

func TestFiles(t *testing.T) {
	checkValues(t, map[string]valueCase{
		"names in other capitals":       {aNumber, "", "X\n3", column(3)},
		"no header":                     {aNumber, "columns = ['y', 'x']", "1,2\n3,4", column(2, 4)},
		"a header and columns":          {aNumber, "columns = ['y', 'x']", "y,x\n3,4", column(4)},
		"no header, decimal commas":     {aNumber, "columns = ['y', 'x']", "1,5;2,5\n3,5;4,5", column(2.5, 4.5)},
		"a title above the names":       {aNumber, "", "Bericht 2024\n\nx;y;z\n1;2;3\n4;5;6\n", column(1, 4)},
		"a title with separators":       {aNumber, "", "Bericht 2024;;\nx;y;z\n1;2;3\n4;5;6\n", column(1, 4)},
		"row numbers without a name":    {aNumber, "", ",x\n0,5\n1,7\n", column(5, 7)},
		"a broken row among others":     {aNumber, "", "x;y;z;u\n1,5;2,5;3;4\n4,5;5\n7,5;8,5;9;10\n", column(1.5, 4.5, 7.5)},
		"a sep line":                    {aNumber, "", "sep=|\nx|y\n3|4;5", column(3)},
		"line ends of three systems":    {aNumber, "", "x,y\r\n1,2\r3,4\n5,6\r\n", column(1, 3, 5)},
		"quotes and line ends in cells": {aNumber, "", "y,x\n\"says \"\"no\"\",\nthen yes\", \"5\"\n6'2\",7\n", column(5, 7)},
		"empty rows at the end":         {aNumber, "", "x,y\n1,2\n,\n,\n\n", column(1)},
		"names repeated within":         {aNumber, "", "x,y\n1,2\nx,y\n3,4", column(1, 3)},
		"a separator behind each row":   {aNumber, "", "x,y\n1,2,\n3,4,", column(1, 3)},
		"unused columns of one name":    {aNumber, "", "x,y,y,\n1,2,3,4", column(1)},
		"not in this table":             {aNumber, "column.x = ''", "y\n1\n2", column(nan, nan)},
	})
}
