package trainer

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/model/table"
)

const lactateDictionary = `[variable]
lactate = { range = [0, 10], step = 1 }
other = { range = [0, 10], step = 1 }
died = { levels = ["no", "yes"] }
`

// lactateTable has 100 rows, of which so many lack the input. The variable other, which the program does not read, is always missing.
func lactateTable(t *testing.T, missing int) *table.Table {
	text := "lactate,other,died\n" + strings.Repeat(",,no\n", missing) + strings.Repeat("3,,yes\n", 100-missing)
	return tableOf(t, lactateDictionary, text)
}

func tableOf(t *testing.T, dictionary, text string) *table.Table {
	t.Helper()
	d, err := table.ParseDictionary([]byte(dictionary))
	require.NoError(t, err)
	rows, _, err := table.Read([]byte(text), &table.Mapping{Lenient: true}, d)
	require.NoError(t, err)
	return rows
}

func TestResultsGiveTheFlowOfPatients(t *testing.T) {
	for _, c := range []struct {
		missing, outside [3]int
		inputs           []string
		want             string
	}{
		{[3]int{60, 0, 7}, [3]int{}, []string{"lactate"}, "67 of 300 rows are left out"},
		{[3]int{3, 0, 1}, [3]int{}, []string{"lactate"}, "Fewer than 5 rows are left out"},
		{[3]int{}, [3]int{20, 4, 5}, []string{"lactate"}, "At least 25 rows of the hospitals' tables are outside"},
		{[3]int{}, [3]int{}, []string{"lactate"}, ""},
		{[3]int{60, 0, 7}, [3]int{}, nil, ""}, // as release 0.4.0 packed it
	} {
		plan := planOf(t, Plan{Rounds: 1})
		plan.Inputs = c.inputs
		plan.Outcome = "died"
		var hospitals []*Trainer
		for i, missing := range c.missing {
			rows := lactateTable(t, missing)
			rows.Excluded = c.outside[i]
			rows.ExcludedPatients = c.outside[i]
			hospitals = append(hospitals, start(t, plan, fmt.Sprint("a", i), func(cfg *Config) {
				cfg.Keep = t.TempDir()
				cfg.SetTable(rows, []string{"lactate", "other", "died"}, nil)
			}))
		}
		state, err := hospitals[0].Start()
		require.NoError(t, err)

		r, err := plan.Report(sum(t, sum(t, state, hospitals), hospitals))
		require.NoError(t, err)
		if got := strings.Join(r.Warnings, " "); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%v: the results say %q, want %q", c.missing, got, c.want)
		}

		require.NoError(t, r.AddLeftOut(hospitals[0].cfg.Keep, "aachen"))
		own := fmt.Sprintf("Aachen left out %d rows", c.missing[0])
		if strings.Contains(r.Text(), own) != (c.missing[0] > 0 && c.inputs != nil) || strings.Contains(r.Joint().Text(), "Aachen") {
			t.Errorf("%v: the hospital reads %s, and others %s", c.missing, r.Text(), r.Joint().Text())
		}
	}
}

func TestAnIndicatorKeepsRowsThatLackOnlyAnInput(t *testing.T) {
	rows := tableOf(t, lactateDictionary, "lactate,other,died\n"+strings.Repeat(",,no\n3,,yes\n3,,\n", 20))
	for missing, want := range map[string]curve.LeftOut{"": {Incomplete: 40, Keepable: 20}, missingIndicator: {Incomplete: 20}} {
		plan := planOf(t, Plan{Rounds: 1})
		plan.Inputs = []string{"lactate"}
		plan.Outcome = "died"
		plan.options.Missing = missing
		hospital := start(t, plan, "a1", func(cfg *Config) {
			cfg.Keep = t.TempDir()
			cfg.SetTable(rows, []string{"lactate", "other", "died"}, nil)
		})
		hospital.noteLeftOut()

		var r curve.Report
		require.NoError(t, r.AddLeftOut(hospital.cfg.Keep, ""))
		if r.LeftOut[0] != want || strings.Contains(r.Text(), `missing="indicator"`) != (missing == "") {
			t.Errorf("missing=%q: got %+v, want %+v\n%s", missing, r.LeftOut, want, r.Text())
		}
	}
}

func TestAModelRecordsItsIndicators(t *testing.T) {
	plain := packedRegression(t)
	indicating := packedRegression(t)
	indicating.options.Missing = missingIndicator
	require.NoError(t, indicating.checkOptionsOf(indicating.metadata()))
	wantError(t, plain.checkOptionsOf(indicating.metadata()), "missing inputs differently")
	wantError(t, indicating.checkOptionsOf(plain.metadata()), "missing inputs differently")
}

func TestUnreadableExamplesSurviveARestart(t *testing.T) {
	plan := planOf(t, Plan{})
	keep := t.TempDir()
	for _, found := range []int{24, 3} {
		start(t, plan, "a1", func(cfg *Config) { cfg.Keep = keep }).logUnreadable(logFields{Unreadable: found})
	}

	var r curve.Report
	require.NoError(t, r.AddLeftOut(keep, "aachen"))
	if len(r.LeftOut) != 1 || r.LeftOut[0].Unreadable != 24 {
		t.Error(r.LeftOut)
	}
}
