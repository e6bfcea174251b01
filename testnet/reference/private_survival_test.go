//go:build long

package reference_test

import (
	"fmt"
	"maps"
	"math"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/outcome"
	"consilium/model/table"
)

// This file measures the private model of a survival time beside R's coxph, for docs/reference/performance.md.

type survivalTask struct {
	task
	time     string
	horizons [2]float64
}

var survivalTasks = []survivalTask{
	{task{"support", "death", "1", ""}, "d.time", [2]float64{30, 365}},
	{task{"ebmt", "srv.s", "1", ""}, "srv", [2]float64{365, 1826}},
	{task{"ist", "DIED", "1", ""}, "TD", [2]float64{14, 180}},
}

// readTimes reads the patients who have a time, which is then called time.
func (k survivalTask) readTimes(t *testing.T) reading {
	c := k.readRows(t, false, k.time)
	at := slices.Index(c.header, k.time)
	c.header[at] = "time"
	for h, rows := range c.hospitals {
		c.hospitals[h] = slices.DeleteFunc(rows, func(row []string) bool { return row[at] == "" })
	}
	return c.read(t, outcome.Request{IsPrivate: true, Term: "Surv(time, y)"})
}

// judgeInR reads the column part, which is 0 for a training patient and 1 for a test patient, then time, y, the inputs, and the scores of
// some models. It prints the C and the calibration slope of coxph and then of each model, on the test patients.
const judgeInR = `suppressWarnings({
library(survival)
d <- read.csv("stdin"); y <- Surv(d$time, d$y); learn <- d$part == 0
filled <- function(x) cbind(ifelse(is.na(x), mean(x[learn], na.rm = TRUE), x), if (mean(is.na(x)) > 0.01) is.na(x))
indicators <- function(x) model.matrix(~ addNA(factor(x)))[, -1]
x <- do.call(cbind, c(lapply(d[startsWith(names(d), "number")], filled), lapply(d[startsWith(names(d), "category")], indicators)))
b <- coef(coxph(y[learn] ~ x[learn, ]))
for (s in c(list(drop(x %*% ifelse(is.na(b), 0, b))), d[startsWith(names(d), "score")]))
	cat(concordance(y[!learn] ~ s[!learn], reverse = TRUE)$concordance, coef(coxph(y[!learn] ~ s[!learn])), "")
})`

// besideCoxph returns the figures of judgeInR.
func besideCoxph(t *testing.T, train, test []*table.Table, models []*fitted.Model) (concordances, slopes []float64) {
	var text strings.Builder
	for i, rows := range slices.Concat(train, test) {
		head := []string{"part", "time", "y"}
		names := slices.Clone(head)
		columns := [][]float64{slices.Repeat([]float64{indicator(i >= len(train))}, rows.Rows), rows.Columns["time"], rows.Columns["y"]}
		for _, v := range rows.Dictionary.Variables {
			if v.Name != "time" && v.Name != "y" {
				head = append(head, map[bool]string{true: "number", false: "category"}[v.Levels == nil])
				names, columns = append(names, v.Name), append(columns, rows.Columns[v.Name])
			}
		}
		for _, m := range models {
			scores := m.Predict(rows)
			for row, ratio := range scores {
				scores[row] = math.Log(ratio)
			}
			head, columns = append(head, "score"), append(columns, scores)
		}

		if i == 0 {
			fmt.Fprintln(&text, strings.Join(head, ","))
		}
		for row := range rows.Rows {
			var cells []string
			for j, column := range columns {
				if x := column[row]; table.IsUnlisted(x) {
					cells = append(cells, strconv.Quote(rows.Unlisted[names[j]][table.UnlistedIndex(x)]))
				} else {
					cells = append(cells, fmt.Sprint(x))
				}
			}
			fmt.Fprintln(&text, strings.Join(cells, ","))
		}
	}

	r := exec.Command("Rscript", "-e", strings.ReplaceAll(judgeInR, "\t", ""))
	r.Stdin, r.Stderr = strings.NewReader(text.String()), t.Output()
	printed, err := r.Output()
	require.NoError(t, err)
	for pair := range slices.Chunk(strings.Fields(string(printed)), 2) {
		var c, slope float64
		_, err := fmt.Sscan(pair[0]+" "+pair[1], &c, &slope)
		require.NoError(t, err)
		concordances, slopes = append(concordances, c), append(slopes, slope)
	}
	return concordances, slopes
}

// overKaplanMeier returns the mean predicted risk of some patients up to a time, over their Kaplan–Meier estimate. It is NaN if the model
// refuses that time.
func overKaplanMeier(m *fitted.Model, tables []*table.Table, horizon float64) float64 {
	var risks, times, events []float64
	for _, rows := range tables {
		own, err := m.Risk(rows, horizon)
		if err != nil {
			return math.NaN()
		}
		risks, times, events = append(risks, own...), append(times, rows.Columns["time"]...), append(events, rows.Columns["y"]...)
	}

	died := map[float64]float64{}
	for i, time := range times {
		died[time] += events[i] * indicator(time <= horizon)
	}
	surviving := 1.0
	for time, count := range died {
		surviving *= 1 - count/float64(floats.Count(func(x float64) bool { return x >= time }, times))
	}
	return stat.Mean(risks, nil) / (1 - surviving)
}

// survivalSeeds is the number of trainings on each split.
const survivalSeeds = 4

func (k survivalTask) measure(t *testing.T) figures {
	r := k.readTimes(t)
	f := figures{}
	for fold := range long.Size(folds, 2, folds) {
		train, test := r.split(fold, 0)
		var models []*fitted.Model
		var stated []map[string]analysis.Number
		for seed := range survivalSeeds {
			network, known := r.sumPrivately(t, train, folds*seed+fold, nil)
			a := network.Answer(known)[0]
			models = append(models, a.Model)
			stated = append(stated, a.Glance)
			for _, horizon := range k.horizons {
				f.add(fmt.Sprint("risk up to ", horizon), overKaplanMeier(a.Model, r.tables, horizon))
			}
			f.add("end of the follow-up", slices.Max(a.Model.Baseline.Times))
		}
		if len(train) > 3 { // a sum needs three
			for seed := range survivalSeeds {
				models = append(models, r.trainPrivately(t, train, folds*seed+fold, missing(largest(train), 5, 15)))
			}
		}

		concordances, slopes := besideCoxph(t, train, test, models)
		f.add("coxph's C", concordances[0])
		f.add("coxph's slope", slopes[0])
		for i, c := range concordances[1:][:survivalSeeds] {
			f.add("C less coxph's", c-concordances[0])
			f.add("stated C less the true one", float64(stated[i]["concordance"])-c)
			f.add("covered", indicator(float64(stated[i]["concordance.conf.low"]) <= c && c <= float64(stated[i]["concordance.conf.high"])))
			f.add("slope", slopes[1+i])
			if len(models) > survivalSeeds {
				f.add("cost of an absence", c-concordances[1+survivalSeeds+i])
			}
		}
	}
	return f
}

func TestPrivateSurvivalMeetsItsTargetsOnRealCentres(t *testing.T) {
	long.SkipUnlessInterpreters(t)
	for _, k := range survivalTasks {
		t.Run(k.source, k.check)
	}
}

func (k survivalTask) check(t *testing.T) {
	f := k.measure(t)
	for _, name := range slices.Sorted(maps.Keys(f)) {
		v := f[name]
		t.Logf("%s, %s: mean %.3f, median %.3f, from %.3f to %.3f", k, name, stat.Mean(v, nil), median(v), slices.Min(v), slices.Max(v))
		if strings.HasPrefix(name, "risk") && !(math.Abs(stat.Mean(v, nil)-1) <= 0.1) {
			t.Errorf("%s: want a mean %s of 0.9 to 1.1 of Kaplan–Meier's", k, name)
		}
	}

	if gaps := f["C less coxph's"]; !(median(gaps) >= -0.01) || !(slices.Min(gaps) >= -0.03) {
		t.Errorf("%s: want a C less coxph's with a median of at least -0.01, and none below -0.03", k)
	}
	if costs := f["cost of an absence"]; costs != nil && !(stat.Mean(costs, nil) <= 0.01) {
		t.Errorf("%s: want an absence to cost at most 0.01", k)
	}
}

func TestPrivateSurvivalRisksNeedAbout400Events(t *testing.T) {
	trainings := long.Size(15, 5, 15)
	missed := figures{}
	for _, k := range survivalTasks[1:] { // whose patients are enough for the count, even with 150 events
		r := k.readTimes(t)
		var patients, events float64
		for _, rows := range r.tables {
			patients += float64(rows.Rows)
			events += floats.Sum(rows.Columns["y"])
		}

		for _, wanted := range []float64{150, 300, 600} {
			for seed := range trainings {
				train, _ := r.split(seed%folds, int(wanted/events*patients))
				if m := r.trainPrivately(t, train, seed, nil); m != nil {
					for _, horizon := range k.horizons {
						ratio := overKaplanMeier(m, r.tables, horizon)
						missed.add(fmt.Sprint(wanted), indicator(math.Abs(ratio-1) > 0.1))
						missed.add(fmt.Sprint(wanted, ", refused time"), indicator(math.IsNaN(ratio)))
					}
				}
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(missed)) {
		t.Logf("events %s: %.2f of %d mean risks", name, stat.Mean(missed[name], nil), len(missed[name]))
	}
	if share := stat.Mean(missed["600"], nil); !(share <= 0.2) {
		t.Errorf("with 600 events, %.2f of the mean risks miss by more than a tenth, want few", share)
	}
}
