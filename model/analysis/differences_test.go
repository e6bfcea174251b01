package analysis

import (
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/model/table"
)

// lackingBMI returns three hospitals, at each of which the first patients have no BMI.
func lackingBMI(gaps ...int) []*table.Table {
	tables := invented()
	for h, n := range gaps {
		for row := range n {
			tables[h].Columns["bmi"][row] = math.NaN()
		}
	}
	return tables
}

func together(t *testing.T, texts ...string) (all Together) {
	for _, text := range texts {
		all = append(all, question(t, text, Context{Dictionary: ward}))
	}
	return all
}

func refusedAsNear(answers []Answer) (near []bool) {
	for _, a := range answers {
		near = append(near, strings.Contains(a.Refused, "subtracting the answers"))
	}
	return near
}

func TestTwoAnswersDoNotDifferByASmallGroup(t *testing.T) {
	const crude, adjusted = "lm(days ~ age)", "lm(days ~ age + bmi)"
	for name, c := range map[string]struct {
		first, second string
		gaps          []int
		refused       bool
	}{
		"one patient":                {crude, adjusted, []int{0, 1, 0}, true},
		"nine beside one hospital's": {adjusted, crude, []int{20, 5, 4}, true},
		"one hospital's patients":    {crude, adjusted, []int{30, 0, 0}, true},
		"ten beside any hospital's":  {crude, adjusted, []int{5, 5, 5}, false},
		"nobody":                     {crude, adjusted, nil, false},
		"no shared variable":         {"lm(days ~ age)", "lm(hba1c ~ bmi)", []int{1}, false},
		"a table of all":             {"table1(age + bmi ~ sex)", adjusted, []int{1}, true},
		"a table of those with it":   {"table1(bmi ~ sex)", "lm(days ~ bmi)", []int{1}, false},
		"a table that keeps them":    {"table1(age + bmi ~ sex)", crude, []int{1}, false},
		"a network":                  {crude, "nnet(days ~ age + bmi, rounds = 2)", []int{1}, true},
		"a network that fills gaps":  {crude, "nnet(days ~ age + bmi, rounds = 2, missing = typical)", []int{1}, false},
		"a subset of nearly all":     {crude, "lm(days ~ age, subset = bmi > 0)", []int{1}, true},
		"a subset of half":           {crude, "lm(days ~ age, subset = age > 60)", nil, false},
		"nearly the same condition":  {"lm(days ~ I(age > 60))", "lm(days ~ I(age > 60.5))", nil, true},
		"the same condition":         {"lm(days ~ I(age > 60))", "lm(days ~ I(age > 60) + sex)", nil, false},
		"another condition":          {"lm(days ~ I(age > 45))", "lm(days ~ I(age > 80))", nil, false},
	} {
		all := together(t, c.first, c.second)
		known := learn(t, all, lackingBMI(c.gaps...))
		answers := all.Answer(known)
		if got := refusedAsNear(answers); got[0] != c.refused || got[1] != c.refused {
			t.Errorf("%s: got %q and %q", name, answers[0].Refused, answers[1].Refused)
		}
		if slices.Contains(all.Answered(known), c.refused) {
			t.Errorf("%s: answered %v: %q, %q", name, all.Answered(known), answers[0].Refused, answers[1].Refused)
		}
		for key := range known {
			if c.refused && strings.HasSuffix(key, "/rows") {
				t.Errorf("%s: a refused question has summed %s", name, key)
			}
		}
	}
}

func TestTheRemediesOfASmallDifference(t *testing.T) {
	tables := lackingBMI(1)
	all := together(t, "lm(days ~ age)", "lm(days ~ age + bmi)", "table(sex, died)")
	answers := ask(t, all, tables)
	if why := answers[0].Refused; !strings.Contains(why, `"lm(days ~ age + bmi)"`) || !strings.Contains(why, "--complete") {
		t.Errorf("the refusal lacks the other question or the remedy: %s", why)
	}
	if answers[2].Refused != "" {
		t.Errorf("a question without these variables is refused: %s", answers[2].Refused)
	}

	// A question that has no answer cannot be subtracted.
	refusedAnyway := together(t, "lm(days ~ age)", "lm(days ~ age + bmi + I(age > 200))")
	for name, all := range map[string]Together{"complete": all.Complete(), "lifted": all.Unlimited(), "refused": refusedAnyway} {
		if answers := ask(t, all, tables); answers[0].Refused != "" || slices.Contains(refusedAsNear(answers), true) {
			t.Errorf("%s: got %q and %q", name, answers[0].Refused, answers[1].Refused)
		}
	}
}

func TestTwoHospitalsEachCheckTheirOwnDifference(t *testing.T) {
	c := Context{Dictionary: ward, Coefficients: true}
	all := Together{question(t, "lm(days ~ age)", c), question(t, "lm(days ~ age + bmi)", c)}
	for gaps, isSmall := range map[int]bool{0: false, 1: true, 9: true, 10: false} {
		if why := all.TooSmall(lackingBMI(gaps)[0]); (why[0] != "") != isSmall || (why[1] != "") != isSmall {
			t.Errorf("%d patients without a BMI: got %q", gaps, why)
		}
	}
}
