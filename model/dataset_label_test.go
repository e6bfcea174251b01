package model

import (
	"testing"

	"consilium/model/formula"
)

func TestRules(t *testing.T) {
	cases := []struct {
		rule  string
		value float64
		want  bool
	}{
		{"num > 0", 0, false}, {"num > 0", 0.5, true}, {"num>=1", 1, true}, {"num >= 1", 0, false},
		{"num < -2.5", -3, true}, {"num <= 3", 3, true}, {"num == 2", 2, true}, {"num == 2", 1, false},
		{"num != 2", 2, false}, {"num != 2", 0, true}, {" a b  > 1e3", 1001, true},
	}
	for _, c := range cases {
		r, err := parseRule(c.rule)
		if err != nil {
			t.Errorf("%s: %v", c.rule, err)
			continue
		}
		columns := map[string]formula.Column{r.Args[0].Text: {Values: []float64{c.value}}}
		if got, err := r.Condition(1, columns); err != nil || (got[0] == 1) != c.want {
			t.Errorf("%s at %v is %v, want %v; %v", c.rule, c.value, got, c.want, err)
		}
	}
}

func TestRulesThatAreRefused(t *testing.T) {
	cases := map[string]string{
		"num":         `label rule "num" has no operator; write it as "column > number" with one of >, >=, <, <=, ==, !=`,
		"> 0":         `label rule "> 0" names no column before ">"`,
		"num = 1":     `label rule "num = 1" has an unknown operator; use one of >, >=, <, <=, ==, !=`,
		"num > ":      `label rule "num > ": write a number after ">"`,
		"num > yes":   `label rule "num > yes": write a number after ">"`,
		"num > NaN":   `label rule "num > NaN": write a number after ">"`,
		"num > 1e999": `label rule "num > 1e999": write a number after ">"`,
		"a > 1 > 2":   `label rule "a > 1 > 2": write a number after ">"`,
	}
	for rule, want := range cases {
		_, err := parseRule(rule)
		checkError(t, err, want)
	}
}
