package questions_test

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/cases"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/dealertest"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
	"consilium/protocol/spdz/questions"
	"consilium/sharing/wide"
)

// together joins the rows of some hospitals into one table.
func together(list ...*table.Table) *table.Table {
	all := &table.Table{Dictionary: list[0].Dictionary, Columns: map[string][]float64{}}
	for _, t := range list {
		all.Rows += t.Rows
		for name, values := range t.Columns {
			all.Columns[name] = slices.Concat(all.Columns[name], values)
		}
	}
	return all
}

// withDealer lets two hospitals compute with a trusted dealer.
func withDealer(t *testing.T) {
	t.Cleanup(questions.WithDealer(func(c *interactive.Channel, _ [32]byte) (*spdz.Engine,
		error) {
		return dealertest.New(c, [32]byte{1})
	}))
}

// TestTwoAsR compares the coefficients of two hospitals with those that R finds in the rows of both. Of the ways in which heart's
// four tables make two hospitals, one has no level of 1 to 9 patients.
func TestTwoAsR(t *testing.T) {
	withDealer(t)
	for _, c := range []cases.Case{cases.Read(t, "heart-odds-ratios"), cases.Read(t, "diabetes442-linear")} {
		dictionary, four := tables(t, c.Data)
		all := ask(t, analysis.Context{Dictionary: dictionary, Coefficients: true}, c.Ask...)
		for _, with := range []int{1, 2, 3} {
			others := slices.Delete([]int{1, 2, 3}, with-1, with)
			results, report := run(all, []*table.Table{together(four[0], four[with]), together(four[others[0]], four[others[1]])},
				interactivetest.Options{Seed: 1})
			require.NoError(t, report.Err())
			r := results[0]
			answers := all.Answer(r.Known)
			if c.Data == "heart" && with != 2 {
				if !strings.HasPrefix(answers[0].Refused, "too few patients") || r.Solved > 0 || r.Sums != 1 {
					t.Errorf("the first table with number %d: %q, %+v", with+1, answers[0].Refused, r)
				}
				continue
			}
			t.Logf("%s: %d steps, %d sums, %d solved, %d rounds, %d bytes", c.Name, r.Steps, r.Sums, r.Solved, report.Rounds,
				report.Sent[1])
			if c.Data != "heart" {
				c.Check(t, answers, false)
				continue
			}
			want := bySums(t, analysis.Context{Dictionary: dictionary}, four, c.Ask[0])
			asBySums(t, c.Name, answers[0], want)
		}
	}
}

// Two hospitals find the fit of all their patients, and open no step of it if one has a small group.
func TestTwoFitUnlessAGroupIsSmall(t *testing.T) {
	withDealer(t)
	all, two := heartOfTwo(t)
	dictionary, four := inventedHeart(t)

	results, report := run(all, two, interactivetest.Options{Seed: 1})
	require.NoError(t, report.Err())
	want := bySums(t, analysis.Context{Dictionary: dictionary}, four, cases.Read(t, "heart-odds-ratios").Ask[0])
	asBySums(t, "heart", all.Answer(results[0].Known)[0], want)

	results, report = run(all, []*table.Table{four[0], together(four[1:]...)}, interactivetest.Options{Seed: 1})
	require.NoError(t, report.Err())
	r := results[0]
	if refused := all.Answer(r.Known)[0].Refused; !strings.HasPrefix(refused, "too few patients") || r.Solved > 0 || r.Sums != 1 {
		t.Errorf("got the refusal %q after %+v, want too few patients after one sum", refused, r)
	}
}

// TestTwoAsBySums compares, for other data, with the coefficients from sums over four hospitals.
func TestTwoAsBySums(t *testing.T) {
	withDealer(t)
	for data, text := range map[string]string{
		"pima": "glm(outcome ~ pregnancies + glucose + blood_pressure + bmi + pedigree + age, binomial)",
		"ward": "glm(readmitted ~ age + hba1c + smoker, binomial)",
	} {
		dictionary, four := tables(t, data)
		c := analysis.Context{Dictionary: dictionary}
		want := bySums(t, c, four, text)
		got := alone(t, c, []*table.Table{together(four[:2]...), together(four[2:]...)}, text)
		asBySums(t, data, got, want)
	}
}

// asBySums compares a fit of at most five steps with one that ran to its end. Its errors are those before the last step.
func asBySums(t *testing.T, name string, got, want analysis.Answer) {
	t.Helper()
	if got.Refused != "" || len(got.Terms) != len(want.Terms) {
		t.Fatalf("%s: %+v", name, got)
	}
	for i, w := range want.Terms {
		g := got.Terms[i]
		off := math.Abs(float64((g.Estimate - w.Estimate) / w.StdError))
		spread := math.Abs(float64(g.StdError/w.StdError - 1))
		if !(off <= 1e-5) || !(spread <= 1e-4) {
			t.Errorf("%s, %s: off by %.1e standard errors, and these by %.1e of themselves", name, g.Term, off, spread)
		}
	}
}

// watcher receives every message between two parties that compute with a dealer. The sum of their shares opens. Every hidden
// number is a random element, or has as many bits.
type watcher struct{ told [3][][]byte }

func (w *watcher) hear(from, _, _ int, body []byte) ([]byte, bool) {
	w.told[from] = append(w.told[from], body)
	return body, true
}

// opened returns how many numbers opened.
func (w *watcher) opened(t *testing.T) (count int) {
	t.Helper()
	if len(w.told[1]) != len(w.told[2]) {
		t.Fatalf("%d messages, and %d", len(w.told[1]), len(w.told[2]))
	}
	for i, body := range w.told[1] {
		sum := make([]wide.Element, len(body)/wide.Size)
		other := make([]wide.Element, len(w.told[2][i])/wide.Size)
		if len(body) != len(w.told[2][i]) || wide.Decode(sum, body) != nil || wide.Decode(other, w.told[2][i]) != nil {
			continue // no shares
		}
		wide.AddTo(sum, other)
		for _, v := range sum[:len(sum)/2] { // behind them are their MACs
			if math.Abs(v.Float()) < 1<<80 {
				count++
			}
		}
	}
	return count
}

// TestNothingElseOpensBetweenTwo counts what opens in all messages of heart's whole fit. Each sum opens two integers a value.
// There are at most five steps, and at the end variances, figures and zeros. Each inverse opens two zeros, which show that no
// second derivatives are false or too large.
func TestNothingElseOpensBetweenTwo(t *testing.T) {
	withDealer(t)
	all, hospitals := heartOfTwo(t)
	w := &watcher{}
	results, report := run(all, hospitals, interactivetest.Options{Seed: 1, Tamper: w.hear})
	require.NoError(t, report.Err())
	r := results[0]
	const k = 14
	if r.Steps > 5 || r.Solved != r.Steps*k+k+1+k || r.Sums != 2+14+2*13 {
		t.Errorf("%d steps opened %d numbers, beside %d sums", r.Steps, r.Solved, r.Sums)
	}
	if got, want := w.opened(t), 2*r.Sums+r.Solved+2*r.Steps; got != want {
		t.Errorf("%d numbers opened, and %d should have", got, want)
	}
}

// heartOfTwo returns a fit and two hospitals without a small group. A liar in these tests keeps its own guard against steering, so the
// honest first hospital is the one whose patients become certain sooner.
func heartOfTwo(t testing.TB) (analysis.Together, []*table.Table) {
	c := cases.Read(t, "heart-odds-ratios")
	dictionary, four := inventedHeart(t)
	return ask(t, analysis.Context{
		Dictionary:   dictionary,
		Coefficients: true,
	}, c.Ask...), []*table.Table{together(four[1], four[3]), together(four[0], four[2])}
}

// TestDerivativesOfNoPatientsBetweenTwo checks that too large ones end the study for both hospitals, before a coefficient opens.
func TestDerivativesOfNoPatientsBetweenTwo(t *testing.T) {
	withDealer(t)
	all, hospitals := heartOfTwo(t)
	w := &watcher{}
	_, report := lying(all, hospitals, interactivetest.Options{Seed: 1, Tamper: w.hear}, func(e *analysis.Equations) { e.Factor[0] = 1 })
	for party, err := range report.Errors[1:] {
		if !errors.Is(err, questions.ErrTooLarge) {
			t.Errorf("hospital %d ends with %v", party+1, err)
		}
	}
	if got, want := w.opened(t), 2*(2+14+2*13)+1; got != want { // the zero of a true square, and a random number for the promise
		t.Errorf("%d numbers opened, and %d should have", got, want)
	}
}

// TestAbsentAlsoBesideALiar checks that a hospital without patients for a question shares nothing. The other one may claim any
// number of hospitals with patients.
func TestAbsentAlsoBesideALiar(t *testing.T) {
	all, hospitals := heartOfTwo(t)
	absent := all.Without([]bool{true})
	known := all.Of(all.BetweenTwo(), 0)
	for all[0].Next(known) > 0 {
		sum := all[0].Add(known, hospitals[0]) // and the liar's part is that of both
		for _, v := range absent[0].Add(known, hospitals[1]) {
			if v != 0 {
				t.Errorf("%v of its patients", v)
			}
		}
		if known["hospitals"] == nil {
			sum[0] = 2
		}
		var err error
		known, err = all[0].Take(known, sum)
		require.NoError(t, err)
	}
	own := absent[0].Equations(known, hospitals[1], 1)
	for _, v := range own.Gradient {
		if v != 0 {
			t.Fatalf("%v of its patients", own.Gradient)
		}
	}
}

// TestNobodyIsLedAway checks a hospital with false derivatives. They lead to weights at which all of another's patients but a few
// have a certain outcome. The next step would show these few, so the other hospital stops before it.
func TestNobodyIsLedAway(t *testing.T) {
	withDealer(t)
	all, hospitals := heartOfTwo(t)
	lie := func(e *analysis.Equations) {
		for i := range e.Gradient {
			e.Gradient[i] = -1
		}
	}
	_, report := lying(all, hospitals, interactivetest.Options{Seed: 1}, lie)
	if err := report.Errors[1]; !errors.Is(err, questions.ErrSteered) {
		t.Errorf("it ends with %v", err)
	}
}

// TestTwoWithoutTheReferenceLevel: as in R, the first level that has patients is the reference.
func TestTwoWithoutTheReferenceLevel(t *testing.T) {
	withDealer(t)
	d, four := tables(t, "ward")
	for i, rows := range four {
		four[i] = rows.Select(func(row int) bool { return rows.Columns["smoker"][row] > 0 && rows.Columns["bmi"][row] > 0 })
	}

	texts := []string{"lm(bmi ~ age + smoker)", "glm(sex ~ smoker + age, binomial)"}
	all := ask(t, analysis.Context{Dictionary: d, Coefficients: true}, texts...)
	results, report := run(all, []*table.Table{together(four[:2]...), together(four[2:]...)}, interactivetest.Options{Seed: 1})
	require.NoError(t, report.Err())

	for i, got := range all.Answer(results[0].Known) {
		if got.Reference["smoker"] != "former" {
			t.Fatalf("%s: %q, references %v", texts[i], got.Refused, got.Reference)
		}
		asBySums(t, texts[i], got, bySums(t, analysis.Context{Dictionary: d}, four, texts[i]))
	}
}
