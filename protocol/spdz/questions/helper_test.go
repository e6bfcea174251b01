package questions_test

import (
	"errors"
	"math"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz/questions"
)

// helped answers questions of some hospitals beside a first member without patients, or with rows that it should not contribute.
// If lie is set, the last hospital lies.
func helped(all analysis.Together, hospitals []*table.Table, helper *table.Table,
	lie ...func(*analysis.Equations)) ([]*questions.Result, interactivetest.Report) {
	members := append([]*table.Table{helper}, hospitals...)
	results := make([]*questions.Result, len(members))
	programs := make([]interactive.Program, len(members))
	for i, rows := range members {
		study := &questions.Study{Ask: all, Rows: rows, Helpers: []int{1}, Seed: [32]byte{byte(i)}}
		if i == len(hospitals) && lie != nil {
			study.Lie(lie[0])
		}
		programs[i] = func(c *interactive.Channel) (err error) {
			results[i], err = study.Run(c)
			return err
		}
	}
	return results, interactivetest.Run(interactivetest.Options{Seed: 1}, programs...)
}

// TestHelperOpensNothingMore checks that the same numbers open with a third member as between two, in as many steps. So both
// results together reveal no more than one of them. They differ by less than the rounding errors.
func TestHelperOpensNothingMore(t *testing.T) {
	withDealer(t)
	all, hospitals := heartOfTwo(t)
	alone, report := run(all, hospitals, interactivetest.Options{Seed: 1})
	require.NoError(t, report.Err())
	beside, report := helped(all, hospitals, table.Empty(hospitals[0].Dictionary))
	require.NoError(t, report.Err())
	t.Logf("%d steps, %d rounds, %v bytes", beside[0].Steps, report.Rounds, report.Sent[1:])
	for i, r := range beside {
		if r.Steps != alone[0].Steps || r.Steps > 5 || r.Sums != alone[0].Sums || r.Solved != alone[0].Solved {
			t.Errorf("party %d has %+v, and between two it is %+v", i+1, r, alone[0])
		}
		for name, values := range alone[0].Known {
			for j, v := range r.Known[name] {
				if !(math.Abs(v-values[j]) <= 1e-6*max(1, math.Abs(v))) {
					t.Errorf("%s: %v, and between two %v", name, v, values[j])
				}
			}
		}
		if len(r.Known) != len(alone[0].Known) {
			t.Errorf("party %d knows %d lists, and between two each knows %d", i+1, len(r.Known), len(alone[0].Known))
		}
	}
}

// TestHelperBringsNobody checks that a helper's table changes nothing, whatever the helper claims.
func TestHelperBringsNobody(t *testing.T) {
	all, hospitals := heartOfTwo(t)
	results, report := helped(all, hospitals, hospitals[1])
	require.NoError(t, report.Err())
	if got, want := all.Answer(results[1].Known)[0].Rows.Used, hospitals[0].Rows+hospitals[1].Rows; got > want {
		t.Errorf("%d patients, and two hospitals have %d", got, want)
	}
}

// TestNoSumOfTwoBesideAHelper checks that no total over two hospitals opens. It would show each hospital the other's, whichever
// member computes it.
func TestNoSumOfTwoBesideAHelper(t *testing.T) {
	_, hospitals := heartOfTwo(t)
	d := hospitals[0].Dictionary
	c := analysis.Context{Dictionary: d, Coefficients: true}
	_, report := helped(ask(t, c, "table1(age ~ sex)"), hospitals, table.Empty(d))
	for party, err := range report.Errors[1:] {
		if !errors.Is(err, analysis.ErrSumOfTwo) {
			t.Errorf("party %d ends with %v", party+1, err)
		}
	}
	// The same three are too few if none of them is named as a helper.
	all := ask(t, c, "table1(age ~ sex)", "glm(disease ~ age, binomial)")
	results, report := run(all, append([]*table.Table{table.Empty(d)}, hospitals...), interactivetest.Options{Seed: 1})
	require.NoError(t, report.Err())
	for _, a := range all.Answer(results[0].Known) {
		if !strings.Contains(a.Refused, "too few patients") {
			t.Errorf("%+v", a)
		}
	}
	if results[0].Solved > 0 {
		t.Errorf("%+v", results[0])
	}
}

// TestNobodyIsLedAwayBesideAHelper checks a hospital with false derivatives. They lead to weights at which few of the other's
// patients count. It reads no step of them, even if a third member helps to compute.
func TestNobodyIsLedAwayBesideAHelper(t *testing.T) {
	all, hospitals := heartOfTwo(t)
	_, report := helped(all, hospitals, table.Empty(hospitals[0].Dictionary), func(e *analysis.Equations) {
		for i := range e.Gradient {
			e.Gradient[i] = -1
		}
	})
	if err := report.Errors[2]; !errors.Is(err, questions.ErrSteered) {
		t.Errorf("the honest hospital ends with %v", err)
	}
}

// TestHelperBesideMany checks that among more hospitals a helper changes neither the answer nor the rules on small groups.
func TestHelperBesideMany(t *testing.T) {
	dictionary, hospitals := tables(t, "ward")
	all := ask(t, analysis.Context{Dictionary: dictionary, Coefficients: true}, "lm(bmi ~ age + sex)", "table1(age ~ sex)")
	alone, report := run(all, hospitals, interactivetest.Options{Seed: 1})
	require.NoError(t, report.Err())
	results, report := helped(all, hospitals, table.Empty(dictionary))
	require.NoError(t, report.Err())
	want := all.Answer(alone[0].Known)
	for i, a := range all.Answer(results[0].Known) {
		if a.Refused != "" || a.Rows.Used != want[i].Rows.Used {
			t.Errorf("%+v, and without a helper %+v", a, want[i])
		}
	}
}
