package model

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/disclosure"
)

// askedOf returns a hospital with that many rows: age 40 to 69, pain 1 and 2 in turn, every second patient ill. change edits the
// rows.
func askedOf(task *Task, rows int, change func(i int, row []float64, y *float64)) *Dataset {
	d := &Dataset{Features: task.FeatureNames(), Binary: task.Label.Binary()}
	for i := range rows {
		row := []float64{40 + float64(i%30), float64(i % 2), 0}
		y := float64(i / 2 % 2)
		change(i, row, &y)
		d.X, d.Y = append(d.X, row...), append(d.Y, y)
	}
	return d
}

func unchanged(int, []float64, *float64) {}

// firstSum runs round 0 as a study does, with fixed point.
func firstSum(t *testing.T, p *Program, hospitals ...Split) (State, error) {
	t.Helper()
	s := p.Start()
	step, _ := p.Next(s)
	total := make([]int64, step.Length)
	for _, h := range hospitals {
		encoded := make([]int64, step.Length)
		require.NoError(t, step.Codec.Encode(encoded, must[[]float64](t)(p.Update(s, h.Train, h.Test))))
		for i, v := range encoded {
			total[i] += v
		}
	}
	sum := make([]float64, step.Length)
	require.NoError(t, step.Codec.Decode(sum, total))
	return p.Apply(s, sum)
}

// A group of few patients ends the study after its first sum, and the error names it. Enough patients must be left at two other
// hospitals, whichever hospital's are subtracted. A level of a table may have no patients at all, but a class that the task's
// rule makes can describe a person. Without a limit any group is allowed.
func TestRareGroupsEndTheStudy(t *testing.T) {
	yesNo := parseSmall(t)
	number := must[*Task](t)(ParseTask("small.toml", []byte(strings.NewReplacer(
		`rule = "ill > 0"`, "column = \"ill\"\nmin = 0\nmax = 9", `"logistic"`, `"linear"`).Replace(small))))
	type change func(row []float64, y *float64)
	for _, c := range []struct {
		name, group string
		task        *Task
		nobody      bool // may have it
		all, rare   change
	}{
		{"label", `"ill > 0" is true of`, yesNo, false,
			func(_ []float64, y *float64) { *y = 0 }, func(_ []float64, y *float64) { *y = 1 }},
		{"its other side", `"ill > 0" is false of`, yesNo, false,
			func(_ []float64, y *float64) { *y = 1 }, func(_ []float64, y *float64) { *y = 0 }},
		{"level", `"pain" is "3" in`, yesNo, true,
			func([]float64, *float64) {}, func(row []float64, _ *float64) {
				row[1] = 0
				row[2] = 1
			}},
		{"first level", `"pain" is "1" in`, yesNo, true,
			func(row []float64, _ *float64) { row[1] = 1 }, func(row []float64, _ *float64) { row[1] = 0 }},
		{"number that is a yes or no", `"age" differs from its commonest value in`, yesNo, true,
			func(row []float64, _ *float64) { row[0] = 0 }, func(row []float64, _ *float64) { row[0] = 120 }},
		{"with other bounds", `"age" differs from its commonest value in`, yesNo, true,
			func(row []float64, _ *float64) { row[0] = 3 }, func(row []float64, _ *float64) { row[0] = 4 }},
		{"label that is a number", `"ill" differs from its commonest value in`, number, true,
			func(_ []float64, y *float64) { *y = 0 }, func(_ []float64, y *float64) { *y = 1 }},
	} {
		for _, at := range []struct {
			hospitals [3]int
			few       bool
		}{
			{[3]int{0, 0, 0}, !c.nobody}, {[3]int{0, 1, 0}, true}, {[3]int{4, 5, 5}, true}, {[3]int{14, 4, 5}, true}, {[3]int{14, 14,
				0}, true},
			{[3]int{5, 5, 5}, false},
		} {
			var hospitals []Split
			for _, count := range at.hospitals {
				train := askedOf(c.task, 30, func(i int, row []float64, y *float64) {
					c.all(row, y)
					if i < count {
						c.rare(row, y)
					}
				})
				hospitals = append(hospitals, Split{Train: train})
			}
			p := newProgram(t, Plan{Task: c.task, SmallestGroup: SmallestGroup})
			_, err := firstSum(t, p, hospitals...)
			if rare := (*RareError)(nil); errors.As(err, &rare) != at.few || !at.few && err != nil {
				t.Errorf("%s of %v patients: %v", c.name, at.hospitals, err)
			} else if want := c.group + " too few patients"; at.few && (len(rare.Groups) != 1 || rare.Groups[0] != want) {
				t.Errorf("%s of %v patients: %v, want %s", c.name, at.hospitals, err, want)
			}
			if _, err := firstSum(t, p.Unlimited(), hospitals...); err != nil {
				t.Errorf("%s of %v patients, without a limit: %v", c.name, at.hospitals, err)
			}
		}
	}
}

// A number's commonest value is not known before the sum, so each hospital counts the patients who differ from its own. The sum
// is small whenever few differ from the joint one.
func TestUncommonValuesAddUp(t *testing.T) {
	long.SkipIfShort(t)

	random := rand.New(rand.NewPCG(1, 2))
	task := parseSmall(t)
	found := 0
	for range 20_000 {
		sum := 0
		var all []*Dataset
		for range 3 {
			common := float64(random.IntN(20) / 19)
			few := random.IntN(8)
			d := askedOf(task, 10+random.IntN(5), func(i int, row []float64, _ *float64) {
				row[0] = common
				if i < few {
					row[0] = float64(random.IntN(3))
				}
			})
			all = append(all, d)
			sum += disclosure.Uncommon(d.column(0))
		}
		joint := disclosure.Uncommon(must[*Dataset](t)(Pool(all...)).column(0))
		if joint > 0 && joint < SmallestGroup {
			found++
			if !(sum > 0 && sum < SmallestGroup) {
				t.Fatalf("%v patients differ, the hospitals count %v", joint, sum)
			}
		}
	}
	if found < 1000 {
		t.Errorf("only %d tables with a rare value", found)
	}
}

// A count of more hospitals than there are, or of half a hospital, is a false update.
func TestGroupsThatCannotBe(t *testing.T) {
	p := newProgram(t, Plan{Task: parseSmall(t), SmallestGroup: SmallestGroup})
	for _, hospitals := range []float64{-1, 0.5} {
		sum := append([]float64{97, 41, 60, 50, 22, 60, 50}, make([]float64, p.sizesLength())...)
		sum[7] = hospitals
		_, err := p.Apply(p.Start(), sum)
		checkError(t, err, fmt.Sprintf(`apply sum: round 0: "age" differs from its commonest value in %v is not a count; `+
			"a hospital has not followed the program", hospitals))
		if !errors.Is(err, ErrFalseUpdate) {
			t.Error("it is not called a false update")
		}
	}
}

// A study could define missing values so that all rows but one are dropped, and read that patient from the first sum. If it left
// rows to one hospital only, it could read that hospital's totals. So a hospital with too few rows contributes none, and is not
// in the sum.
func TestTooFewRowsAreNotBrought(t *testing.T) {
	task := parseSmall(t)
	p := newProgram(t, Plan{Task: task, SmallestGroup: SmallestGroup, Evaluate: true})
	for _, c := range []struct {
		train int
		test  int
		few   bool
	}{{0, 0, true}, {1, 1, true}, {9, 9, true}, {10, 1, false}, {10, 0, true}} {
		rows := func(count int) *Dataset { return askedOf(task, count, unchanged) }
		if _, err := p.Update(p.Start(), rows(c.train), rows(c.test)); (err != nil) != c.few {
			t.Errorf("%+v: %v", c, err)
		}
		if _, err := p.Unlimited().Update(p.Start(), rows(c.train), rows(c.test)); err != nil {
			t.Errorf("%+v, without a limit: %v", c, err)
		}
	}
}

// A hospital that was not in the first sum does not add the first patients of a level. Later sums would show these patients
// alone.
func TestLateHospitalBringsNoRareGroup(t *testing.T) {
	task := parseSmall(t)
	p := newProgram(t, Plan{Task: task, SmallestGroup: SmallestGroup})
	usual := Split{Train: askedOf(task, 30, unchanged)}
	s, err := firstSum(t, p, usual, usual, usual)
	require.NoError(t, err)
	for _, count := range []int{0, 1} {
		_, err := p.Update(s, askedOf(task, 30, func(i int, row []float64, _ *float64) {
			if i < count {
				row[1] = 0
				row[2] = 1
			}
		}), nil)
		if count == 0 {
			require.NoError(t, err)
			continue
		}
		checkError(t, err, "update: round 1: pain=3 did not vary in the first sum, which this hospital missed, but it varies "+
			"in 1 of this hospital's rows")
	}
}

// The real tables have no rare level, however their rows are split.
func TestRealTablesMayBeAsked(t *testing.T) {
	long.SkipIfShort(t)

	for _, name := range []string{"heart", "pima", "diabetes442"} {
		t.Run(name, func(t *testing.T) {
			task := embedded(t, name)
			p := newProgram(t, Plan{Task: task, SmallestGroup: SmallestGroup})
			for seed := range uint64(50) {
				if _, err := firstSum(t, p, studySplits(t, task, 0.34, seed)...); err != nil {
					t.Errorf("seed %d: %v", seed, err)
				}
			}
		})
	}
}
