//go:build long

package reference_test

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/csv"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/fitted"
	"consilium/model/nnetcall"
	"consilium/model/outcome"
	"consilium/model/privacy"
	"consilium/model/table"
	"consilium/testnet/reference"
)

// This file measures the private default of --outcome, for docs/reference/performance.md.

// folds is the number of parts of each hospital's patients, of which a split tests on one.
const folds = 5

// reading is a cohort as a study reads it for one call.
type reading struct {
	call   string
	header []string // which gives each task its own noise
	tables []*table.Table
	ranks  [][]float64 // of each row, in a random order of all patients from 0 to 1; the same in all readings of a cohort
}

// read drafts a dictionary, and reads all hospitals by it. A private draft stems from the proposer alone. An exact one has seen all
// tables, so that its ranges cost the baseline no value.
func (c cohort) read(t *testing.T, r outcome.Request) reading {
	r.Term, r.Inputs = cmp.Or(r.Term, "y"), c.header[:len(c.header)-1]
	if !r.IsPrivate {
		r.Options = []nnetcall.Option{{Name: "test", Value: "0"}}
	}
	call := outcome.Write(r).Text

	var mappings []*table.Mapping
	for h, rows := range c.hospitals {
		var text bytes.Buffer
		require.NoError(t, csv.NewWriter(&text).WriteAll(append([][]string{c.header}, rows...)))
		file := filepath.Join(t.TempDir(), fmt.Sprint(h, ".csv"))
		require.NoError(t, os.WriteFile(file, text.Bytes(), 0o600))

		options := outcome.DraftOptions([]string{call})
		options.Tolerance = outcome.ToleranceOf([]string{call}, outcome.Selection{})
		mappings = append(mappings, &table.Mapping{File: file, Lenient: true, Options: options})
	}

	var d *table.Dictionary
	if r.IsPrivate {
		var err error
		d, _, _, _, err = table.Together(t.Context(), mappings[:1], nil)
		require.NoError(t, err)
	}
	_, tables, _, _, err := table.Together(t.Context(), mappings, d)
	require.NoError(t, err)

	read := reading{call: call, header: c.header, tables: tables}
	random := rand.New(rand.NewPCG(1, 2))
	for h, rows := range tables {
		if rows.Rows != len(c.hospitals[h]) {
			t.Fatalf("%s reads %d of %d rows", call, rows.Rows, len(c.hospitals[h]))
		}
		var ranks []float64
		for _, place := range random.Perm(rows.Rows) {
			ranks = append(ranks, (float64(place)+0.5)/float64(rows.Rows))
		}
		read.ranks = append(read.ranks, ranks)
	}
	return read
}

// split tests on one fold of each hospital. It trains on the others, or on so many of their patients if that is not 0.
func (r reading) split(fold, patients int) (train, test []*table.Table) {
	return r.between(fold, 0, r.share(patients)), r.between(fold, 1-1.0/folds, 1)
}

// rest returns all patients on whom a split does not train.
func (r reading) rest(fold, patients int) []*table.Table {
	return r.between(fold, r.share(patients), 1)
}

func (r reading) share(patients int) float64 {
	if patients == 0 {
		return 1 - 1.0/folds
	}
	all := 0
	for _, rows := range r.tables {
		all += rows.Rows
	}
	return float64(patients) / float64(all)
}

// between returns a part of each hospital's patients, in the order of a fold.
func (r reading) between(fold int, from, to float64) (part []*table.Table) {
	for h, rows := range r.tables {
		part = append(part, rows.Select(func(row int) bool {
			place := math.Mod(r.ranks[h][row]+float64(fold)/folds, 1)
			return from <= place && place < to
		}))
	}
	return part
}

func (r reading) ask(t *testing.T, c analysis.Context) analysis.Together {
	c.Dictionary = r.tables[0].Dictionary
	q, err := analysis.Ask(r.call, c)
	require.NoError(t, err)
	return analysis.Together{q}
}

// trainExactly returns the model of some tables, or nil.
func (r reading) trainExactly(t *testing.T, tables ...*table.Table) *fitted.Model {
	network := r.ask(t, analysis.Context{}).Unlimited().Cached(tables...).Baseline()
	if known := reference.Train(t.Context(), network, tables...); known != nil {
		return network.Trainings(known)[0].Model
	}
	return nil
}

// absence says whether a hospital misses a sum, given the sum's number and its place beside the gradients: it is negative before them,
// and then counts the sums from 1. A nil absence says that nobody does.
type absence func(hospital *table.Table, number, place int) bool

// missing returns the absence of a hospital from some places.
func missing(absent *table.Table, from, to int) absence {
	return func(hospital *table.Table, _, place int) bool {
		return hospital == absent && place >= from && place <= to
	}
}

func largest(tables []*table.Table) *table.Table {
	return slices.MaxFunc(tables, func(a, b *table.Table) int { return a.Rows - b.Rows })
}

// trainPrivately returns the model at ε = 3, or nil if it is refused.
func (r reading) trainPrivately(t *testing.T, tables []*table.Table, seed int, isAway absence) *fitted.Model {
	network, known := r.sumPrivately(t, tables, seed, isAway)
	return network.Answer(known)[0].Model
}

// sumPrivately returns the final state. Each sum has the noise that nodes add, which suffices if one member subtracts its own.
func (r reading) sumPrivately(t *testing.T, tables []*table.Table, seed int, isAway absence) (analysis.Together, analysis.Known) {
	smallest := max(3, len(tables)-1)
	n, err := r.ask(t, analysis.Context{Private: true}).WithSampling(privacy.Settings{Epsilon: 3, Delta: 1e-5, Noises: smallest - 1}, len(tables))
	require.NoError(t, err)
	n.SetSmallest(smallest)

	known := analysis.Known{}
	for place := -1; ; {
		next, _ := n.NextSum(known) // an error leaves no sum
		if next.Length == 0 {
			break
		}
		number := next.Number
		if place > 0 || n.Questions().TrainingRound(known) > 0 {
			place = max(0, place) + 1
		}
		present := slices.DeleteFunc(slices.Clone(tables), func(rows *table.Table) bool { return isAway != nil && isAway(rows, number, place) })

		sum := make([]int64, next.Length)
		for _, rows := range present {
			h := slices.Index(tables, rows)
			words := n.For(1+h, sha256.Sum256(fmt.Append(nil, seed, h))).Add(known, rows, [32]byte{}, len(present)-smallest)
			if !next.HasOwnNoise {
				privacy.AddNoise(words, sha256.Sum256(fmt.Append(nil, seed, number, h, r.header)))
			}
			for i, word := range words {
				sum[i] += word
			}
		}
		known, err = n.Take(known, sum, 0)
		require.NoError(t, err)
	}
	return n.Questions(), known
}

func predict(m *fitted.Model, test []*table.Table) (predicted, observed []float64) {
	for _, rows := range test {
		predicted = append(predicted, m.Predict(rows)...)
		observed = append(observed, rows.Columns["y"]...)
	}
	return predicted, observed
}

// auc counts a missing model as a constant.
func auc(m *fitted.Model, test []*table.Table) float64 {
	if m == nil {
		return 0.5
	}
	risks, events := predict(m, test)
	return curve.MeasureAUC("auc", risks, events, 0)[0].Estimate
}

// calibrationSlope fits a logistic regression of the events on the predicted log-odds, by half steps of Newton's method.
func calibrationSlope(m *fitted.Model, test []*table.Table) (slope float64) {
	risks, events := predict(m, test)
	intercept := 0.0
	for range 40 {
		var byIntercept, bySlope, a, b, c float64
		for i, risk := range risks {
			x := max(-9, min(9, math.Log(risk/(1-risk))))
			p := model.Sigmoid(intercept + slope*x)
			byIntercept += events[i] - p
			bySlope += (events[i] - p) * x
			a += p * (1 - p)
			b += p * (1 - p) * x
			c += p * (1 - p) * x * x
		}
		intercept += (c*byIntercept - b*bySlope) / (a*c - b*b) / 2
		slope += (a*bySlope - b*byIntercept) / (a*c - b*b) / 2
	}
	return slope
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// figures collects values by their name.
type figures map[string][]float64

func (f figures) add(name string, value float64) { f[name] = append(f[name], value) }

func indicator(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

// measure returns a task's figures for each split.
func (k task) measure(t *testing.T, splits int) figures {
	c := k.read(t)
	exact := c.read(t, outcome.Request{})
	regression, network := c.read(t, outcome.Request{IsPrivate: true}), c.read(t, outcome.Request{IsPrivate: true, HasHiddenLayer: true})

	f := figures{}
	for fold := range splits {
		for _, patients := range []int{0, 1000, 500} {
			train, test := exact.split(fold, patients)
			pooled := auc(exact.trainExactly(t, train...), test)
			var alone []float64
			for _, own := range train {
				alone = append(alone, auc(exact.trainExactly(t, own), test))
			}

			judge := func(name string, r reading) (own float64) {
				train, test := r.split(fold, patients)
				network, known := r.sumPrivately(t, train, fold, nil)
				a := network.Answer(known)[0]
				m := a.Model
				own = auc(m, test)
				f.add(name+": AUC less the exact one", own-pooled)
				f.add(name+": AUC less the median hospital's", own-median(alone))
				f.add(name+": refused", indicator(m == nil))
				if m != nil {
					truth := analysis.Number(auc(m, r.rest(fold, patients)))
					f.add(name+": stated AUC less the true one", float64(a.Glance["auc"]-truth))
					f.add(name+": covered", indicator(a.Glance["auc.conf.low"] <= truth && truth <= a.Glance["auc.conf.high"]))
					f.add(name+": calibration slope", calibrationSlope(m, test))
					f.add(name+": AUC as if left out, less the true one", network.EvaluatePooled(known, train...)[0].Metrics["auc"]-own)
				}
				return own
			}
			if patients > 0 {
				judge(fmt.Sprint(patients, " patients"), regression)
				continue
			}

			f.add("exact AUC", pooled)
			judge("mlp", network)
			full := judge("regression", regression)
			if train, test := regression.split(fold, 0); len(train) > 3 {
				f.add("cost of an absence", full-auc(regression.trainPrivately(t, train, fold, missing(largest(train), 5, 15)), test))
			}
		}
	}
	return f
}

func TestThePrivateDefaultMeetsItsTargetsOnRealCentres(t *testing.T) {
	tasks := binaryTasks
	if long.IsSampled() {
		tasks = []task{tasks[0], tasks[3], tasks[5], tasks[9], tasks[15]}
	}

	byTask := figures{} // the means over the splits
	for _, k := range tasks {
		means := map[string]float64{}
		for name, values := range k.measure(t, long.Size(folds, 2, folds)) {
			means[name] = stat.Mean(values, nil)
			byTask.add(name, means[name])
		}
		t.Logf("%s: exact %.3f, regression %+.3f, mlp %+.3f, slope %.2f", k, means["exact AUC"],
			means["regression: AUC less the exact one"], means["mlp: AUC less the exact one"], means["regression: calibration slope"])
	}
	countPositive := func(values []float64) int { return floats.Count(func(x float64) bool { return x > 0 }, values) }
	for _, name := range slices.Sorted(maps.Keys(byTask)) {
		v := byTask[name]
		t.Logf("%s: median %.3f, mean %.3f, from %.3f to %.3f, positive in %d of %d", name, median(v), stat.Mean(v, nil), slices.Min(v),
			slices.Max(v), countPositive(v), len(v))
	}

	for _, name := range []string{"regression", "mlp"} {
		if gaps := byTask[name+": AUC less the exact one"]; !(median(gaps) >= -0.005) || !(slices.Min(gaps) >= -0.03) {
			t.Errorf("%s: the AUCs less the exact ones are %.3f, want a median of at least -0.005, and none below -0.03", name, gaps)
		}
		if optimism := stat.Mean(byTask[name+": AUC as if left out, less the true one"], nil); !(math.Abs(optimism) <= 0.01) {
			t.Errorf("%s: without each patient's own influence the AUC is off by %+.3f on average, want at most 0.01", name, optimism)
		}
		if wins := countPositive(byTask[name+": AUC less the median hospital's"]); 5*wins < 4*len(tasks) {
			t.Errorf("%s beats the median hospital in %d of %d tasks, want four in five", name, wins, len(tasks))
		}
		if slope := median(byTask[name+": calibration slope"]); !(slope >= 0.8 && slope <= 1.25) {
			t.Errorf("%s: the median calibration slope is %.2f, want 0.8 to 1.25", name, slope)
		}
	}
	if gap := stat.Mean(byTask["regression: stated AUC less the true one"], nil); !(math.Abs(gap) <= 0.008) {
		t.Errorf("the stated AUC is off by %+.3f on average, want at most 0.008", gap)
	}
	for _, name := range []string{"regression", "1000 patients", "500 patients"} {
		if covered := stat.Mean(byTask[name+": covered"], nil); !(covered >= 0.9) {
			t.Errorf("%s: %.2f of the intervals cover the AUC of new patients, want 0.9", name, covered)
		}
	}
	gap, refused := median(byTask["500 patients: AUC less the exact one"]), stat.Mean(byTask["500 patients: refused"], nil)
	if !long.IsSampled() && !(gap >= -0.03 && refused <= 0.1) {
		t.Errorf("500 patients lose an AUC of %.3f, and %.2f are refused, want at most 0.03 and 0.1", -gap, refused)
	}
	if cost := median(byTask["cost of an absence"]); !(cost <= 0.01) {
		t.Errorf("an absence costs an AUC of %.3f in the median, want at most 0.01", cost)
	}
}

// withFlagAndConstants adds two constants, and a flag with a log odds ratio of 0.7, which only 12 of the proposer's patients lack.
// The proposer keeps 300 of its patients, since the flag would otherwise stand for that hospital, and have its effect.
func (c cohort) withFlagAndConstants() cohort {
	c.hospitals = slices.Concat([][][]string{c.hospitals[0][:300], slices.Concat(c.hospitals[0][300:], c.hospitals[1])}, c.hospitals[2:])
	random := rand.New(rand.NewPCG(3, 4))
	with := cohort{header: slices.Concat([]string{"added_flag", "added_two", "added_zero"}, c.header)}
	for h, rows := range c.hospitals {
		var own [][]string
		for i, row := range rows {
			hasFlag := i >= 12
			if h > 0 {
				hasFlag = random.Float64() < model.Sigmoid(0.4+0.7*indicator(row[len(row)-1] == "yes"))
			}
			own = append(own, slices.Concat([]string{fmt.Sprint(indicator(hasFlag)), "2", "0"}, row))
		}
		with.hospitals = append(with.hospitals, own)
	}
	return with
}

func TestThePrivateDefaultPrintsNoWildCoefficient(t *testing.T) {
	largest := map[string]float64{}
	for _, k := range binaryTasks {
		r := k.read(t).withFlagAndConstants().read(t, outcome.Request{IsPrivate: true})
		for fold := range long.Size(folds, 1, folds) {
			train, _ := r.split(fold, 0)
			for _, term := range r.trainPrivately(t, train, fold, nil).Equation().Terms {
				if strings.HasPrefix(term.Variable, "added_") {
					largest[term.Variable] = max(largest[term.Variable], math.Abs(term.Coefficients[0]))
				}
			}
		}
	}

	t.Logf("the largest coefficients are %v", largest)
	if !(largest["added_flag"] > 0) || !(slices.Max(slices.Collect(maps.Values(largest))) < 2) {
		t.Error("want one for the flag, and all below 2")
	}
}

func TestThePrivateDefaultToleratesAnAbsenceFromItsPreparation(t *testing.T) {
	const preparingSums = 10 // of a regression

	tasks := binaryTasks
	if long.IsSampled() {
		tasks = []task{tasks[0], tasks[5], tasks[9]}
	}

	costs := figures{} // each task's mean over the splits
	for _, k := range tasks {
		r := k.read(t).read(t, outcome.Request{IsPrivate: true})
		if len(r.tables) < 4 { // a sum needs three
			continue
		}

		own := figures{}
		for fold := range 2 {
			train, test := r.split(fold, 0)
			full := auc(r.trainPrivately(t, train, fold, nil), test)
			judge := func(name string, isAway absence) {
				if m := r.trainPrivately(t, train, fold, isAway); m != nil {
					own.add(name, full-auc(m, test))
				} else {
					t.Logf("%s is refused without %s", k, name)
				}
			}

			judge("all preparing sums", missing(largest(train), -1, -1))
			for missed := 1; missed <= preparingSums; missed++ {
				judge(fmt.Sprintf("sum %2d", missed), func(h *table.Table, number, _ int) bool { return h == largest(train) && number == missed })
			}
		}
		for name, values := range own {
			costs.add(name, stat.Mean(values, nil))
		}
	}

	for _, name := range slices.Sorted(maps.Keys(costs)) {
		t.Logf("without %s: median cost %.3f, worst %.3f, in %d tasks", name, median(costs[name]), slices.Max(costs[name]), len(costs[name]))
		if limit := long.Size(5, 10, 5); !(median(costs[name]) <= float64(limit)/1000) {
			t.Errorf("want a median of at most %v", float64(limit)/1000)
		}
	}
}

func TestThePrivateDefaultKeepsTheRateOfTheHospitalsThatRemain(t *testing.T) {
	const allSums = 99
	for _, k := range []task{binaryTasks[9], binaryTasks[11], binaryTasks[14]} { // the last two have several rows for a patient
		r := k.readRows(t, true).read(t, outcome.Request{IsPrivate: true})
		for h, gone := range r.tables {
			remaining := slices.Concat(r.tables[:h], r.tables[h+1:])
			var ratios []float64
			limit := 0.1
			for seed := range long.Size(20, 5, 20) {
				network, known := r.sumPrivately(t, r.tables, seed, missing(gone, 5, allSums))
				risks, events := predict(network.Answer(known)[0].Model, remaining)
				ratios = append(ratios, floats.Sum(risks)/floats.Sum(events))
				if floats.Sum(events) < 100 { // the noise then hides their rate, and following it would make single runs worse
					limit = 0.3
				}
			}

			mean := stat.Mean(ratios, nil)
			t.Logf("%s without its %d rows: %.3f of the rate, from %.2f to %.2f", k, gone.Rows, mean, slices.Min(ratios), slices.Max(ratios))
			if !(math.Abs(mean-1) <= limit) {
				t.Errorf("%s: want 1 ± %v", k, limit)
			}
		}
	}
}

func TestThePrivateDefaultKeepsTheMeanOfALongTail(t *testing.T) {
	for _, k := range longTailedTasks {
		r := k.read(t).read(t, outcome.Request{IsPrivate: true})
		var predicted, observed float64
		for fold := range folds {
			train, test := r.split(fold, 0)
			own, outcomes := predict(r.trainPrivately(t, train, fold, nil), test)
			predicted += floats.Sum(own)
			observed += floats.Sum(outcomes)
		}

		t.Logf("%s: the mean prediction is %.3f of the true mean", k, predicted/observed)
		if !(math.Abs(predicted/observed-1) <= 0.15) {
			t.Errorf("%s: want 0.85 to 1.15", k)
		}
	}
}

func TestThePrivateDefaultLearnsTheReadmesNetwork(t *testing.T) {
	r := readmeCohort(t).read(t, outcome.Request{IsPrivate: true, HasHiddenLayer: true})
	var aucs []float64
	for seed := range 4 * folds {
		train, test := r.split(seed%folds, 0)
		aucs = append(aucs, auc(r.trainPrivately(t, train, seed, nil), test))
	}

	t.Logf("the AUC has a mean of %.3f, from %.3f to %.3f", stat.Mean(aucs, nil), slices.Min(aucs), slices.Max(aucs))
	if !(stat.Mean(aucs, nil) >= 0.92) {
		t.Error("want at least 0.92")
	}
}
