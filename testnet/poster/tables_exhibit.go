package poster

import (
	"context"
	"fmt"
	"math"
	"time"

	"consilium/internal/base/figure"
)

// published has the poster's figures by table, then setting, then hospital.
var published = map[string][]struct {
	Setting
	printed [3]float64
}{
	"table1": {
		{Setting{Eta: 0.01, Iterations: 100}, [3]float64{39.83, 120.99, 49.58}},
		{Setting{Eta: 0.001, Iterations: 100}, [3]float64{302.45, 315.17, 315.17}},
	},
	"table2": {
		{Setting{Eta: 0.001, Iterations: 50}, [3]float64{184.61, 187.08, 184.09}},
		{Setting{Eta: 0.001, Iterations: 100}, [3]float64{302.45, 315.17, 297.71}},
		{Setting{Eta: 0.001, Iterations: 200}, [3]float64{392.35, 431.26, 379.24}},
	},
}

var tableTitles = map[string]string{
	"table1": "Table 1.0: two step lengths",
	"table2": "Table 2.0: three numbers of steps",
}

// tableExhibit is one of the poster's tables.
type tableExhibit struct {
	Experiment  string `json:"experiment"`
	AsPublished bool   `json:"as_published"`
	Scheme      string `json:"scheme"`
	*TablesReport
	Slips   []string `json:"slips"` // of the poster
	Seconds float64  `json:"seconds"`
}

func (*tableExhibit) Figure() *figure.Figure { return nil }

// tableRunner returns a function that runs the table of that name.
func tableRunner(name string) func(context.Context, Options) (Exhibit, error) {
	return func(ctx context.Context, opt Options) (Exhibit, error) {
		began := time.Now()
		tables := TablesOptions{Data: opt.Data, Bits: opt.Bits, AsPublished: opt.AsPublished, Logger: opt.Logger}
		if opt.Quick && opt.Bits == 0 {
			tables.Bits = 512
		}
		for _, column := range published[name] {
			tables.Settings = append(tables.Settings, column.Setting)
		}
		if opt.Iterations != 0 || opt.Eta != 0 {
			tables.Settings = []Setting{{Eta: opt.Eta, Iterations: opt.Iterations}}
		}
		tables.Tell = tellRounds(tables.Settings, opt.Tell)
		result, err := Tables(ctx, tables)
		if result == nil {
			return nil, err
		}
		for i := range result.Cells {
			result.Cells[i].Published = printedAs(name, result.Cells[i])
		}
		t := &tableExhibit{
			Experiment: name, AsPublished: opt.AsPublished, Scheme: "paillier", TablesReport: result,
			Slips: tableSlips(name), Seconds: time.Since(began).Seconds(),
		}
		if err == nil && t.AggregateError != 0 {
			err = fmt.Errorf("an opened sum differs from the plain one by %d", t.AggregateError)
		}
		return t, err
	}
}

// tellRounds reports once a second, and after each setting, how many rounds of all are done.
func tellRounds(settings []Setting, tell func(string, ...any)) func(Setting, int, time.Duration) {
	started := time.Now()
	shown := time.Now()
	total := 0
	before := 0
	for _, s := range settings {
		total += s.Iterations
	}
	return func(s Setting, round int, took time.Duration) {
		last := round == s.Iterations-1
		done := before + round + 1
		if last {
			before += s.Iterations
		}
		if !last && time.Since(shown) < time.Second {
			return
		}
		shown = time.Now()
		left := time.Since(started) / time.Duration(done) * time.Duration(total-done)
		tell(
			"η %v, %d iterations: %d of %d rounds in all, %d ms a round, %.1f s left",
			s.Eta,
			s.Iterations,
			done,
			total,
			took.Milliseconds(),
			left.Seconds(),
		)
	}
}

// printedAs returns what the poster prints for a cell, or nil.
func printedAs(table string, c Cell) *float64 {
	for _, column := range published[table] {
		if column.Eta == c.Eta && column.Iterations == c.Iterations {
			return &column.printed[c.Hospital-1]
		}
	}
	return nil
}

func tableSlips(table string) []string {
	list := []string{
		"The gradient of hospital 1 enters each sum of the poster twice, by a slip in the authors' code. --as-published repeats it.",
	}
	if table == "table1" {
		list = append(list,
			"The poster prints no sign: at η 0.01 hospital 3 is worse off together by 49.57.",
			"At η 0.001 the poster prints 315.17, the figure of hospital 2, for hospital 3 too. Its table 2.0 has 297.71.")
	}
	return list
}

// comesOut reports whether a figure that the poster prints with two decimals was reproduced, apart from its sign, which it omits.
func (c Cell) comesOut() bool { return math.Abs(math.Abs(c.Difference)-*c.Published) <= 0.02 }

// answer says how many of the printed figures were reproduced. One is a misprint.
func (t *tableExhibit) answer() (text string, fails bool) {
	same := 0
	printed := 0
	for _, c := range t.Cells {
		if c.Published != nil {
			printed++
			if c.comesOut() {
				same++
			}
		}
	}
	fails = same < printed-1 || t.AggregateError != 0
	switch {
	case printed == 0:
		text = "The poster has no such figures."
	case same == printed:
		text = fmt.Sprintf("All %d printed figures are reproduced.", printed)
	case fails && !t.AsPublished:
		text = fmt.Sprintf(
			"%d of the %d printed figures are reproduced. Each hospital counts once here, and the poster's figures come with "+
				"--as-published.",
			same,
			printed,
		)
	case fails:
		text = fmt.Sprintf("%d of the %d printed figures are reproduced.", same, printed)
	default:
		text = fmt.Sprintf("%d of the %d printed figures are reproduced. The other is a misprint.", same, printed)
	}
	if t.AggregateError == 0 {
		text += " Encrypted sums are exact."
	}
	return text, fails
}

func (t *tableExhibit) Section() Section {
	answer, fails := t.answer()
	s := Section{
		Title: tableTitles[t.Experiment], Answer: answer, Fails: fails,
		Poster: "Three hospitals train linear regression on 442 diabetes patients, alone and then with Paillier-encrypted gradients. " +
			"The table prints by how much the error falls.",
		Facts: []string{
			"η is the learning rate, and N the number of iterations. The error is the mean squared error on 50 patients.",
			t.Key + ".",
			fmt.Sprintf("The largest difference between an opened sum and the plain fixed-point sum is %d.", t.AggregateError),
		},
		Head:  []string{"η", "N", "hospital", "error alone", "error together", "difference", "poster"},
		Slips: t.Slips,
	}
	if t.AggregateError == 0 {
		s.Learnt = []string{"Encrypted sums are exact, so the result is that of plain fixed-point arithmetic."}
	}
	for _, c := range t.Cells {
		printed := "–"
		if c.Published != nil {
			printed = fmt.Sprintf("%.2f", *c.Published)
			if t.AsPublished && !c.comesOut() {
				printed += " (misprint)"
			} else if t.AsPublished && c.Difference < 0 {
				printed += " (sign lost)"
			}
		}
		s.Rows = append(s.Rows, []string{fmt.Sprint(c.Eta), fmt.Sprint(c.Iterations), fmt.Sprint(c.Hospital),
			fmt.Sprintf("%.2f", c.LocalError), fmt.Sprintf("%.2f", c.JointError), fmt.Sprintf("%.2f", c.Difference), printed})
	}
	return s
}
