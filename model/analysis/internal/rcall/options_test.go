package rcall

import (
	"slices"
	"testing"

	"consilium/model/formula"
	"consilium/model/table"
)

func TestOptions(t *testing.T) {
	dictionary := &table.Dictionary{Variables: []table.Variable{{Name: "arm", Levels: []string{"usual", "new"}}}}
	read := func(text string) *Options {
		e, err := formula.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		return &Options{Expr: e, Dictionary: dictionary, Example: "f(y ~ x, a = 1)"}
	}
	o := read(`f(y ~ x, kind = "B", other = A, yes = TRUE, no = F, ends = c(-1, 2.5), by = arm, ps(arm ~ age))`)
	if o.Choice("kind", "A", "A", "B") != "B" || o.Choice("other", "B", "A", "B") != "A" || o.Choice("none", "C", "A") != "C" ||
		!o.Flag("yes") || o.Flag("no") || o.Flag("none") || !slices.Equal(o.Numbers("ends", -9, 9, 0), []float64{-1, 2.5}) ||
		o.VariableOf("by").Name != "arm" || o.VariableOf("none") != nil || o.Err != nil {
		t.Errorf("%+v", o.Err)
	}
	for text, want := range map[string]string{
		"f(y ~ x, a = 3)":         "column 14: a must be A or B, got 3",
		"f(y ~ x, a)":             "column 10: a lacks a value: write a = followed by its value, as in f(y ~ x, a = 1)",
		"f(y ~ x, a = A, a = B)":  "column 17: a is said twice",
		"f(y ~ x, yes = 'TRUE')":  "column 16: yes must be TRUE or FALSE, got 'TRUE'",
		"f(y ~ x, yes = perhaps)": "column 16: yes must be TRUE or FALSE, got perhaps",
		"f(y ~ x, by = arn)":      `column 15: unknown variable "arn"; did you mean "arm"?`,
	} {
		o := read(text)
		o.Choice("a", "A", "A", "B")
		o.Flag("yes")
		o.VariableOf("by")
		if o.Err == nil || o.Err.Error() != want {
			t.Errorf("%s: %v, want %s", text, o.Err, want)
		}
	}
}
