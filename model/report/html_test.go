package report

import (
	"encoding/xml"
	"fmt"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"consilium/model/analysis"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// months returns a curve of 90-day intervals. counts has the events and the patients last seen in each interval.
func months(t *testing.T, counts ...[2]float64) analysis.Answer {
	t.Helper()
	a := analysis.Answer{
		Question:  "survfit(Surv(days, died) ~ arm)",
		Intervals: true,
		Glance:    map[string]analysis.Number{},
		Rows:      &analysis.Rows{},
	}
	left := 0.0
	share := 1.0
	for _, c := range counts {
		left += c[0] + c[1]
	}
	a.Rows.Used = int(left)
	for i, c := range counts {
		share *= 1 - c[0]/(left-c[1]/2)
		a.Curve = append(a.Curve, analysis.Point{
			Strata:   "arm=new",
			Time:     analysis.Number(90 * (i + 1)),
			Risk:     analysis.Count(left),
			Event:    analysis.Count(c[0]),
			Censor:   analysis.Count(c[1]),
			Estimate: analysis.Number(share),
			ConfLow:  analysis.Number(share * 0.9),
			ConfHigh: analysis.Number(min(1, share*1.1)),
		})
		left -= c[0] + c[1]
		a.Glance["nevent"] += analysis.Number(c[0])
	}
	return a
}

func pageOf(t *testing.T, answers ...analysis.Answer) string {
	t.Helper()
	d := &table.Dictionary{
		Variables: append(ward.Variables, table.Variable{Name: "arm", Label: "Treatment", Levels: []string{"usual", "new"}},
			table.Variable{Name: "days", Label: "Observed", Unit: "days"}),
	}
	page, err := HTML(Page{
		Name:       "a <study>",
		Population: "adults",
		Hospitals:  []string{"aachen", "bern", "chur"},
		When:       time.Date(2026, 3, 5, 0, 0, 0, 0, time.UTC),
		Dictionary: d,
		Answers:    answers,
	})
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

var drawnLine = regexp.MustCompile(`<path d="(M[^"Z]*)"\s*fill="none" stroke="#0072B2`)

// TestPageTellsNoSmallCount tries to read small counts from the page. The fall of the drawn curve and the numbers at risk below
// it reveal no fewer than 5 patients in any interval. No number below 5 is there.
func TestPageTellsNoSmallCount(t *testing.T) {
	a := months(t, [2]float64{20, 3}, [2]float64{2, 1}, [2]float64{9, 7}, [2]float64{1, 2}, [2]float64{12, 20}, [2]float64{3, 0},
		[2]float64{0, 3})
	page := pageOf(t, a)
	lines := drawnLine.FindAllStringSubmatch(page, -1)
	if len(lines) == 0 {
		t.Fatalf("no curve in %s", page)
	}
	var heights []float64
	for _, point := range regexp.MustCompile(`[ML][^,]+,([\d.]+)`).FindAllStringSubmatch(lines[0][1], -1) {
		y, err := strconv.ParseFloat(point[1], 64)
		if err != nil {
			t.Fatal(err)
		}
		heights = append(heights, y)
	}
	// The first point is survival 1. The table beside the curve shows the last point, and so the scale.
	shown := a.Protected().Curve
	if len(heights) != len(shown)+1 {
		t.Fatalf("%d points are drawn, and %d may be told: %v", len(heights), len(shown)+1, heights)
	}
	last := float64(shown[len(shown)-1].Estimate)
	unit := (heights[0] - heights[len(heights)-1]) / (1 - last)
	share := func(i int) float64 { return 1 - (heights[0]-heights[i])/unit }
	for i, p := range shown {
		if events := float64(p.Risk) * (1 - share(i+1)/share(i)); events > 0.1 && events < 4.5 {
			t.Errorf("%.1f events follow from the curve by day %v", events, p.Time)
		}
	}
	if small := regexp.MustCompile(`>[1-4]<`).FindAllString(page, -1); len(small) != 1 { // 1 stands at the axis
		t.Errorf("the page shows %v", small)
	}
}

// TestPage checks that the page has what a reader needs, in any order of the questions. It fetches and runs nothing else.
func TestPage(t *testing.T) {
	nan := analysis.Number(math.NaN())
	terms := []analysis.Term{{Term: "(Intercept)", Estimate: -9, ConfLow: -12, ConfHigh: -6, Ratio: "odds"},
		{Term: "age", Estimate: 0.05, ConfLow: 0.03, ConfHigh: 0.07, Ratio: "odds"},
		{Term: "armnew", Estimate: -0.7, ConfLow: -1.4, ConfHigh: 0.1, Ratio: "odds"},
		{Term: "age:armnew", Estimate: nan, ConfLow: nan, ConfHigh: nan, Ratio: "odds"}}
	page := pageOf(t, analysis.Answer{
		Title:    "Risk <b>",
		Question: "glm(died ~ age*arm, binomial)",
		Rows:     &analysis.Rows{Used: 300},
		Terms:    terms,
		Calibration: []result.Bin{{N: 100, Event: 20, Predicted: 0.21, Observed: 0.2},
			{N: 100, Event: 40, Predicted: 0.39, Observed: 0.4}},
	},
		months(t, [2]float64{20, 30}, [2]float64{10, 40}), analysis.Answer{Question: "table(a, b)", Refused: "too few patients"},
		analysis.Answer{
			Question: "table(a, b)",
			Levels:   [][]string{{"x", "y"}, {"no", "yes"}},
			Counts:   [][]analysis.Count{{20, 3}, {40, 50}},
		},
		analysis.Answer{
			Question: "lm(age ~ 1)",
			Terms:    terms[:1],
		}, analysis.Answer{Question: "table(a, b, strata(hospital))", MantelHaenszel: &result.OddsRatio{Conf: []analysis.Number{0.5, 2}}})
	for _, want := range []string{"300 patients (adults) of Aachen, Bern and Chur, 5 March 2026.",
		"Risk &lt;b&gt;", "Treatment: new", "Age, years × Treatment: new",
		"An odds ratio", "Observed, days", "No result: too few patients.", "&lt;5", "At risk", "share with the outcome"} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is missing", want)
		}
	}
	if found := regexp.MustCompile(`(?i)<script|<link|<img|url\(|@import|src=|ZgotmplZ|NaN`).FindString(page); found != "" {
		t.Errorf("the page has %s", found)
	}
	d := xml.NewDecoder(strings.NewReader(page))
	d.Strict = false
	d.AutoClose = xml.HTMLAutoClose
	d.Entity = xml.HTMLEntity
	for open := 0; ; {
		token, err := d.Token()
		if err == io.EOF {
			break
		}
		if err != nil {
			t.Fatal(fmt.Errorf("the page is not well formed at depth %d: %w", open, err))
		}
		switch token.(type) {
		case xml.StartElement:
			open++
		case xml.EndElement:
			open--
		}
	}
}
