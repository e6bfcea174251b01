package formula

import (
	"fmt"
	"math"
	"strings"
	"testing"
)

var missing = math.NaN()

func patients() map[string]Column {
	return map[string]Column{
		"age":      {Values: []float64{17, 40, 80, missing}},
		"weight":   {Values: []float64{60, 81, missing, 70}},
		"height":   {Values: []float64{200, 180, 170, 0}},
		"type":     {Values: []float64{0, 1, missing, 1}, Levels: []string{"Typ 1", "Typ 2"}},
		"smoker":   {Values: []float64{1, 0, 1, missing}, Levels: []string{"no", "yes"}},
		"cp":       {Values: []float64{0, 1, 1, 0}, Levels: []string{"1", "2"}},
		"ward":     {Values: []float64{0, 0, 1, 1}, Levels: []string{"2E1", "B"}, Other: true},
		"admitted": {Values: []float64{0, 20604, 20605, missing}}, // 1970-01-01, 2026-05-31, 2026-06-01
	}
}

func TestEvaluate(t *testing.T) {
	for text, want := range map[string]string{
		"weight / (height/100)^2":          "[15 25 NaN NaN]",
		"-age + 1":                         "[-16 -39 -79 NaN]",
		"age^0":                            "[1 1 1 NaN]",
		"age >= 18 and type != 'Typ 1'":    "[0 1 NaN NaN]",
		"age >= 18 or type != 'Typ 1'":     "[0 1 1 1]",
		"age < 18 and type == 'Typ 2'":     "[0 0 0 NaN]",
		"not smoker":                       "[0 1 0 NaN]",
		"(age >= 40) + 2*smoker":           "[2 1 3 NaN]",
		"cp == 2.0":                        "[0 1 1 0]",
		"'2' == cp":                        "[0 1 1 0]",
		"18 <= age":                        "[0 1 1 NaN]",
		"ward == 'C' or ward == \"2E1\"":   "[1 1 0 0]",
		"admitted > '2026-05-31'":          "[0 0 1 NaN]",
		"admitted > 2026-05-31":            "[0 0 1 NaN]",
		"2026-05-31 < admitted":            "[0 0 1 NaN]",
		"days(admitted - 2026-05-31)":      "[-20604 0 1 NaN]",
		"days(admitted - '2026-05-31')":    "[-20604 0 1 NaN]",
		"years(admitted)":                  "[0 56.41067761806981 56.41341546885695 NaN]",
		"log(height - 170)":                "[3.4011973816621555 2.302585092994046 NaN NaN]",
		"round(weeks(age))":                "[2 6 11 NaN]",
		"days(admitted - 20604) < 1":       "[1 1 0 NaN]",
		"not (smoker or cp == 1) or cp==1": "[1 1 0 1]",
	} {
		e, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		got, err := e.Evaluate(4, patients())
		if err != nil || fmt.Sprint(got.Values) != want {
			t.Errorf("%s: %v, %v, want %s", text, got.Values, err, want)
		}
	}
}

// TestEvaluateErrors checks that mistakes are found before there is any row.
func TestEvaluateErrors(t *testing.T) {
	for text, want := range map[string]string{
		"age >= 18 and hieght > 3": `column 15: unknown variable "hieght"; did you mean "height"?`,
		"type == 'Typ 3'":          `column 9: unknown level "Typ 3"; did you mean "Typ 1"?`,
		"sqr(age)":                 `column 1: unknown function "sqr"; did you mean "sqrt"?`,
		"log(age, 2)":              "column 1: log takes one number",
		"type > 'Typ 1'":           "column 6: type is a category: compare it with == or !=",
		"type == ward":             "column 9: a category must be compared with a quoted level, as in type == 'Typ 1'",
		"type * 2":                 "column 1: type is a category, not a number",
		"age == 'old'":             "column 8: age is a number or a date, and 'old' is neither",
		"age and smoker":           "column 1: age is not a condition",
		"age = 3":                  "column 5: write == to compare",
		"age + 'x'":                "column 7: a string can only be compared",
		"age ~ weight":             "column 5: ~ can be used only in the formula of a question",
	} {
		e, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		columns := patients()
		for name, c := range columns {
			c.Values = nil
			columns[name] = c
		}
		if _, err = e.Evaluate(0, columns); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
	if _, err := (Expr{Kind: Name, Text: "age", At: 1}).Condition(4, patients()); err == nil {
		t.Error("an age is a condition")
	}
}

// TestSpans checks that the years between two dates are whole on birthdays, and do not reach the next whole number before.
func TestSpans(t *testing.T) {
	day := func(text string) float64 {
		days, ok := Expr{Kind: Text, Text: text}.day()
		if !ok {
			t.Fatal(text)
		}
		return days
	}
	for _, c := range []struct {
		from, to, unit string
		whole          float64
		exact          bool
	}{
		{"2006-06-14", "2024-06-14", "years", 18, true},
		{"2006-06-14", "2024-06-13", "years", 17, false},
		{"2007-06-14", "2008-06-13", "years", 0, false},
		{"2004-02-29", "2022-02-28", "years", 17, false},
		{"2004-02-29", "2022-03-01", "years", 18, false},
		{"2024-01-31", "2024-02-29", "months", 0, false},
		{"2024-01-05", "2024-04-05", "months", 3, true},
	} {
		e, err := Parse(c.unit + "(b - a)")
		if err != nil {
			t.Fatal(err)
		}
		columns := map[string]Column{"a": {Values: []float64{day(c.from)}, Date: true}, "b": {Values: []float64{day(c.to)}, Date: true}}
		got, err := e.Evaluate(1, columns)
		if err != nil || math.Floor(got.Values[0]) != c.whole || (got.Values[0] == c.whole) != c.exact {
			t.Errorf("%v: %v, %v", c, got.Values, err)
		}
	}
	for text, want := range map[string]float64{"a >= 2023-01-01": 1, "a < 2023-01-01": 0, "years(2023-01-01 - a) < 0": 1} {
		e, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		got, err := e.Evaluate(1, map[string]Column{"a": {Values: []float64{day("2023-05-01")}, Date: true}})
		if err != nil || got.Values[0] != want {
			t.Errorf("%s: %v, %v", text, got.Values, err)
		}
	}
}

// TestCodesInConditions checks that 042 differs from 0042, and that the ward 2E1 is not 20.
func TestCodesInConditions(t *testing.T) {
	levels := []string{"042", "2E1", "1", "0042"}
	for text, want := range map[string]int{"042": 0, "0042": 3, "00042": -1, "20": -1, "1": 2, "1.0": 2} {
		if got := sameLevel(text, Text, levels); got != want {
			t.Errorf("%s is level %d, want %d", text, got, want)
		}
	}
}
