package analysis

import (
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/test/require"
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
	const asAsked, narrowed, refused = "as asked", "narrowed", "refused"
	for name, c := range map[string]struct {
		first, second string
		gaps          []int
		want          string
	}{
		"one patient":                {crude, adjusted, []int{0, 1, 0}, narrowed},
		"nine beside one hospital's": {adjusted, crude, []int{20, 5, 4}, narrowed},
		"one hospital's patients":    {crude, adjusted, []int{30, 0, 0}, narrowed},
		"ten beside any hospital's":  {crude, adjusted, []int{5, 5, 5}, asAsked},
		"nobody":                     {crude, adjusted, nil, asAsked},
		"no shared variable":         {"lm(days ~ age)", "lm(hba1c ~ bmi)", []int{1}, asAsked},
		"other inputs":               {crude, "lm(days ~ bmi)", []int{1}, narrowed},
		"a table of all":             {"table1(age + bmi ~ sex)", adjusted, []int{1}, narrowed},
		"a table of those with it":   {"table1(bmi ~ sex)", "lm(days ~ bmi)", []int{1}, asAsked},
		"a table that keeps them":    {"table1(age + bmi ~ sex)", crude, []int{1}, asAsked},
		"a network with fewer":       {crude, "nnet(days ~ age + bmi, rounds = 2)", []int{1}, narrowed},
		"a network with more":        {adjusted, "nnet(days ~ age, rounds = 2)", []int{1}, refused},
		"a network that fills gaps":  {crude, "nnet(days ~ age + bmi, rounds = 2, missing = typical)", []int{1}, asAsked},
		"an imputation":              {adjusted, "pool(with(mice(m = 2), " + adjusted + "))", []int{1}, refused},
		"a subset of nearly all":     {crude, "lm(days ~ age, subset = bmi > 0)", []int{1}, refused},
		"a subset of half":           {crude, "lm(days ~ age, subset = age > 60)", nil, asAsked},
		"nearly the same condition":  {"lm(days ~ I(age > 60))", "lm(days ~ I(age > 60.5))", nil, refused},
		"the same condition":         {"lm(days ~ I(age > 60))", "lm(days ~ I(age > 60) + sex)", nil, asAsked},
		"another condition":          {"lm(days ~ I(age > 45))", "lm(days ~ I(age > 80))", nil, asAsked},
	} {
		all := together(t, c.first, c.second)
		tables := lackingBMI(c.gaps...)
		known := learn(t, all, tables)
		answers := all.Answer(known)
		isRefused := c.want == refused
		if got := refusedAsNear(answers); got[0] != isRefused || got[1] != isRefused || slices.Contains(all.Answered(known), isRefused) {
			t.Errorf("%s: got %q and %q, want %s", name, answers[0].Refused, answers[1].Refused, c.want)
			continue
		}
		for key := range known {
			if isRefused && strings.HasSuffix(key, "/rows") {
				t.Errorf("%s: a refused question has summed %s", name, key)
			}
		}

		saysSo := strings.Contains(answers[0].Note+answers[1].Note, "subtracting them")
		if saysSo != (c.want == narrowed) || saysSo && !all.MayNarrow() {
			t.Errorf("%s: the notes are %q and %q, want %s", name, answers[0].Note, answers[1].Note, c.want)
		}
		if c.want != narrowed {
			continue
		}
		for i, want := range ask(t, all.Complete(), tables) {
			if got := answers[i]; got.Rows.Used != want.Rows.Used || !reflect.DeepEqual(fields(t, []any{got.Terms, got.Table}),
				fields(t, []any{want.Terms, want.Table})) {
				t.Errorf("%s: got %+v, want the answer of the complete cases, %+v", name, got, want)
			}
		}
	}
}

// Whatever is summed, the values of the one patient whom narrowing leaves out have no part in it.
func TestNoSumHasThePatientWhomNarrowingLeavesOut(t *testing.T) {
	all := together(t, "table1(age + days + bmi ~ sex)", "lm(days ~ age)", "lm(days ~ age + bmi)")
	tables, other := lackingBMI(1), lackingBMI(1)
	other[0].Columns["age"][0] += 7
	other[0].Columns["days"][0] += 3

	known := Known{}
	for all.Next(known) > 0 {
		if !slices.Equal(all.Add(known, tables[0]), all.Add(known, other[0])) {
			t.Fatalf("the sum after %v depends on that patient", slices.Sorted(maps.Keys(known)))
		}
		sum := make([]float64, all.Next(known))
		for _, rows := range tables {
			floats.Add(sum, all.Add(known, rows))
		}
		var err error
		known, err = all.Take(known, sum)
		require.NoError(t, err)
	}
	if slices.Contains(all.Answered(known), false) {
		t.Errorf("got %+v, want three answers", all.Answer(known))
	}
}

func TestANarrowedQuestionIsCheckedAgain(t *testing.T) {
	tables := lackingBMI(1)
	const crude, adjusted = "lm(days ~ age)", "lm(days ~ age + bmi)"

	// The network has the crude model's patients, and cannot follow it.
	if near := refusedAsNear(ask(t, together(t, "lm(days ~ hba1c)", "lm(hba1c ~ bmi)", "nnet(days ~ age, rounds = 2)"), tables)); !near[0] || !near[2] {
		t.Errorf("refused: %v, want the first and the last", near)
	}

	objecting := together(t, crude, adjusted).Objecting(func(*Question) bool { return true })
	if near := refusedAsNear(ask(t, objecting, tables)); !near[0] || !near[1] {
		t.Errorf("refused after an objection: %v, want both", near)
	}
}

func TestTheRemediesOfASmallDifference(t *testing.T) {
	tables := lackingBMI(1)
	all := together(t, "nnet(days ~ age, rounds = 2)", "lm(days ~ age + bmi)", "table(sex, died)")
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
		answers := ask(t, all, tables)
		if answers[0].Refused != "" || slices.Contains(refusedAsNear(answers), true) || (answers[0].Rows.Used == 179) != (name == "complete") {
			t.Errorf("%s: got %q and %q, of %+v", name, answers[0].Refused, answers[1].Refused, answers[0].Rows)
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
