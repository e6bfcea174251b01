package cohort

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/stat"

	"consilium/internal/test/require"
)

// admissions writes a table of 600 patients with two rows each, and returns its table.toml. A third of them are readmitted.
func admissions(t *testing.T) string {
	text := "patient_id,age,readmitted,stay,country\n"
	for row := range 1200 {
		p := row % 600
		text += fmt.Sprintf("P%05d,%d,%s,%d,ch\n", p, 20+p*7%61, []string{"yes", "no", "no"}[p%3], 1+row%17)
	}

	dir := t.TempDir()
	mapping := filepath.Join(dir, "table.toml")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "all.csv"), []byte(text), 0o600))
	require.NoError(t, os.WriteFile(mapping, []byte("file = 'all.csv'\npatient = 'patient_id'\nrow = 'all'\n"), 0o600))
	return mapping
}

func TestSplitSkewsAColumnAndKeepsPatientsTogether(t *testing.T) {
	file := admissions(t)
	deal := func(split string, seed uint64) *Cohort {
		c, err := readAndDeal(t.Context(), "", []string{file}, 10, Asked{Split: split, Seed: seed})
		require.NoError(t, err)
		return c
	}

	// spread checks a partition, and returns the standard deviation of the hospitals' means of a column.
	spread := func(c *Cohort, column string) float64 {
		owner := map[uint64]int{}
		var means []float64
		rows := 0
		for h, own := range c.Tables {
			for _, patient := range own.Subjects {
				if other, seen := owner[patient]; seen && other != h {
					t.Fatalf("hospitals %d and %d share a patient", other, h)
				}
				owner[patient] = h
			}
			if patients := own.CountPatients(nil); patients < minPatients {
				t.Errorf("hospital %d has %d patients", h, patients)
			}
			means = append(means, stat.Mean(own.Columns[column], nil))
			rows += own.Rows
		}
		if rows != 1200 || len(owner) != 600 {
			t.Errorf("the hospitals have %d rows of %d patients", rows, len(owner))
		}
		return stat.StdDev(means, nil)
	}

	for seed := range uint64(3) {
		for column, even := range map[string]float64{"readmitted": 0.03, "age": 1} {
			if got := spread(deal(column+":1000", seed), column); got > even {
				t.Errorf("seed %d: with α = 1000 the means of %s differ by %.3f", seed, column, got)
			}
			if got := spread(deal(column+":0.1", seed), column); got < 5*even {
				t.Errorf("seed %d: with α = 0.1 the means of %s differ by only %.3f", seed, column, got)
			}
		}
		spread(deal("readmitted:1e-300", seed), "readmitted")
	}

	first := deal("Readmitted:0.3", 1).Tables[0].Subjects
	if !slices.Equal(first, deal("readmitted:0.3", 1).Tables[0].Subjects) || slices.Equal(first, deal("readmitted:0.3", 2).Tables[0].Subjects) {
		t.Error("the partition must follow from the seed")
	}
}

// A component of Dirichlet(α, …, α) in n dimensions has the mean 1/n and the variance (n−1)/(n²(nα+1)).
func TestProportionsAreDirichlet(t *testing.T) {
	const n = 5
	for _, alpha := range []float64{0.001, 0.3, 10} {
		s, err := parseSplit(fmt.Sprint("x:", alpha), 1)
		require.NoError(t, err)
		var draws []float64
		for range 20_000 {
			draws = append(draws, s.proportions(n)[n-1])
		}

		mean, variance := stat.MeanVariance(draws, nil)
		if want := (n - 1) / (n * n * (n*alpha + 1)); !(math.Abs(mean*n-1) <= 0.05) || !(math.Abs(variance/want-1) <= 0.05) {
			t.Errorf("α = %v: mean %.4f, variance %.5f; want %.4f and %.5f", alpha, mean, variance, 1.0/n, want)
		}
	}
}

func TestMissingValuesAreAClass(t *testing.T) {
	values := firstValues([]float64{math.NaN(), 7, 3, math.NaN(), 7}, []int{0, 1, 0, 2, 3})
	c, err := FromTask(t.Context(), "", "", 3, 1)
	require.NoError(t, err)
	if classes, _ := classesOf(c.Dictionary.Find("age"), values); !reflect.DeepEqual(classes, []int{0, 1, missingClass, 1}) {
		t.Errorf("classes %v", classes)
	}
}

func TestSplitRefusals(t *testing.T) {
	file := admissions(t)
	for _, c := range []struct {
		split            string
		hospitals, files int
		want             string
	}{
		{":1", 4, 1, "write COLUMN:ALPHA"},
		{"readmitted:0", 4, 1, "above 0"},
		{"readmitted:NaN", 4, 1, "above 0"},
		{"readmited:1", 4, 1, `did you mean "readmitted"`},
		{"patient_id:1", 4, 1, "identifies patients"},
		{"country:1", 4, 1, "country"},
		{"age:1", 301, 1, "600 patients are too few"},
		{"age:1", -1, 1, "at least 2 hospitals"},
		{"age:1", 0, 3, "a single table"},
	} {
		_, err := readAndDeal(t.Context(), "", slices.Repeat([]string{file}, c.files), c.hospitals, Asked{Split: c.split})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// readAndDeal reads tables, and divides a single one in memory, as SplitFile must do on disk.
func readAndDeal(ctx context.Context, dictionary string, files []string, hospitals int, about Asked) (*Cohort, error) {
	c, err := Read(ctx, dictionary, files, about)
	if err != nil || len(files) > 1 {
		return c, err
	}

	whole, left, _, err := readUndecided(ctx, dictionary, files, about) // it still has the column of a split
	if err != nil {
		return nil, err
	}
	a, err := whole.assignRows(ctx, files[0], about, left, hospitals)
	if err != nil {
		return nil, err
	}

	c.Names, c.Tables = a.names, nil
	for h := range a.names {
		c.Tables = append(c.Tables, whole.Tables[0].Select(func(row int) bool { return a.owners[row] == h }))
	}
	if a.note != "" {
		c.Notes = append(c.Notes, a.note)
	}
	return c, nil
}
