package questions_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/report"
	"consilium/model/table"
)

var unreadable = regexp.MustCompile(`.{0,40}(\bNaN\b|[+-]Inf\b|%!|df = 0,|\d{20}|\b1\.00 +1\.00 to 1\.00|\b0\.0{8}\b).{0,20}`)

// checkOutput requires that an answer can be written in every form, and that its figures can be read.
func checkOutput(a analysis.Answer, c sweptCohort, withPage bool) (err error) {
	defer recoverAs(&err)

	if _, err := json.Marshal(a.Protected()); err != nil {
		return err
	}
	if a.Kind == "" || a.Variables == nil {
		return errors.New("the answer lacks its kind or its variables")
	}

	if found := unreadable.FindString(report.Text(a, c.dictionary)); found != "" {
		return fmt.Errorf("the text has %q", found)
	}
	if strings.Contains(report.CSV(a), "NaN") {
		return errors.New("the CSV has NaN")
	}
	if !withPage {
		return nil
	}

	page, err := report.HTML(report.Page{Dictionary: c.dictionary, Answers: []analysis.Answer{a}})
	if err == nil && strings.Contains(string(page), "NaN") {
		err = errors.New("the page has NaN")
	}

	return err
}

// checkTerms requires a positive standard error of each estimate, and a note where a figure does not exist.
func checkTerms(a analysis.Answer) error {
	for _, t := range a.Terms {
		switch {
		case t.StdError == 0:
			return fmt.Errorf("%s has the standard error 0", t.Term)
		case math.IsNaN(float64(t.Estimate+t.StdError+t.ConfLow+t.ConfHigh)) && a.Note == "":
			return fmt.Errorf("%s lacks a figure, and no note says why", t.Term)
		}
	}

	for _, s := range a.Splines {
		if s.Whole != nil && s.Whole.Statistic == 0 {
			return fmt.Errorf("the likelihood ratio of %s is 0", s.Term)
		}
	}

	return nil
}

// checkModel writes and reads the model file, which must have the answer's coefficients and predict what the model does.
func checkModel(a analysis.Answer, c sweptCohort) (err error) {
	defer recoverAs(&err)
	if a.Model == nil {
		return nil
	}

	text, err := a.Model.Text()
	if err != nil {
		return err
	}
	m, err := fitted.Read(text)
	if err != nil {
		return err
	}

	for _, k := range m.Coefficients {
		at := slices.IndexFunc(a.Terms, func(t analysis.Term) bool { return t.Term == k.Name })
		if at >= 0 && k.Estimate != nil && math.Abs(*k.Estimate-float64(a.Terms[at].Estimate)) > 1e-6*float64(a.Terms[at].StdError) {
			return fmt.Errorf("the model has %v for %s, and the answer %v", *k.Estimate, k.Name, a.Terms[at].Estimate)
		}
	}

	patients := c.hospitals[1].CSV(slices.Sorted(maps.Keys(c.hospitals[1].Columns)))
	rows, _, err := table.Read(patients, &table.Mapping{}, m.Dictionary)
	if err != nil {
		return err
	}

	predicted := m.Predict(rows)
	if fmt.Sprint(predicted) != fmt.Sprint(a.Model.Predict(rows)) {
		return errors.New("the model predicts something else after it was written")
	}
	if a.Note == "" && !slices.ContainsFunc(predicted, func(x float64) bool { return !math.IsNaN(x) }) {
		return errors.New("the model predicts nothing")
	}

	return nil
}

// sameFigures compares every number that two answers both have. Estimates may differ by a share of their standard error, and other
// figures by that share of themselves.
func sameFigures(got, want analysis.Answer, tolerance float64) error {
	got.Terms = slices.DeleteFunc(slices.Clone(got.Terms), func(g analysis.Term) bool { // empty levels are dropped only by sums
		return math.IsNaN(float64(g.Estimate)) && !slices.ContainsFunc(want.Terms, func(w analysis.Term) bool { return w.Term == g.Term })
	})

	var trees [2]any
	for i, a := range []analysis.Answer{got, want} {
		text, err := json.Marshal(a)
		if err = errors.Join(err, json.Unmarshal(text, &trees[i])); err != nil {
			return err
		}
	}

	return sameTree("", trees[0], trees[1], tolerance, 0)
}

func sameTree(path string, got, want any, tolerance, unit float64) error {
	switch w := want.(type) {
	case map[string]any:
		g, _ := got.(map[string]any)
		unit, _ = w["std.error"].(float64)
		for key := range w {
			if _, both := g[key]; !both || strings.Contains(key, "ratio") { // ratios follow from the estimates
				continue
			}
			if err := sameTree(path+"/"+key, g[key], w[key], tolerance, unit); err != nil {
				return err
			}
		}

	case []any:
		g, _ := got.([]any)
		for i := range min(len(g), len(w)) {
			if err := sameTree(fmt.Sprint(path, "/", i), g[i], w[i], tolerance, unit); err != nil {
				return err
			}
		}

	case float64:
		if strings.HasSuffix(path, "/statistic") || strings.HasSuffix(path, "/p.value") {
			unit = max(1, math.Abs(w))
		} else if unit == 0 {
			unit = math.Abs(w)
		} else if strings.Contains(path, "/conf.") {
			unit *= 3
		}
		if g, ok := got.(float64); !ok || math.Abs(g-w) > tolerance*unit {
			return fmt.Errorf("%s is %v, and by sums %v", path, got, w)
		}
	}

	return nil
}

// nearEstimates compares the estimates of an approximate mode, in its own standard errors.
func nearEstimates(got, want analysis.Answer, tolerance float64) error {
	for _, g := range got.Terms {
		for _, w := range want.Terms {
			if g.Term == w.Term && math.Abs(float64(g.Estimate-w.Estimate)) > tolerance*float64(g.StdError) {
				return fmt.Errorf("%s is %.4g ± %.3g, and by sums %.4g", g.Term, g.Estimate, g.StdError, w.Estimate)
			}
		}
	}

	return nil
}

// sameStatistics compares estimates in units of their standard errors, which no unit changes. The origin of age does change the
// intercepts, and the main effects of what it interacts with.
func sameStatistics(got, want analysis.Answer, tolerance float64) error {
	for _, w := range want.Terms {
		interacts := slices.ContainsFunc(want.Terms, func(t analysis.Term) bool {
			return strings.Contains(t.Term, "age:"+strings.TrimPrefix(w.Term, w.Level+":"))
		})
		if w.Factors == "" || interacts || math.IsNaN(float64(w.Estimate)) {
			continue
		}

		at := slices.IndexFunc(got.Terms, func(g analysis.Term) bool { return g.Term == w.Term })
		if at < 0 {
			return fmt.Errorf("%s is missing", w.Term)
		}
		z := float64(got.Terms[at].Estimate / got.Terms[at].StdError)
		right := float64(w.Estimate / w.StdError)
		if !(math.Abs(z-right) <= tolerance*max(1, math.Abs(right))) {
			return fmt.Errorf("%s is %.4g standard errors, and should be %.4g", w.Term, z, right)
		}
	}

	return nil
}
