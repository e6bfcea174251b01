package rounds

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/node/store"
	"consilium/node/study"
	"consilium/protocol"
)

// asking is a federation that answers a study's questions, each hospital from a CSV file.
func asking(t *testing.T, text, dictionary string, files []string) *federation {
	t.Helper()
	f := newFederation(t, len(files), study.Study{})
	var err error
	f.study, err = study.Parse([]byte(text), func(string) ([]byte, error) { return []byte(dictionary), nil })
	require.NoError(t, err)
	_, err = f.study.Settle(f.Roster.Thresholds())
	require.NoError(t, err)
	for i, file := range files {
		rows, r, err := table.Open(t.Context(), &table.Mapping{File: file}, f.study.Variables())
		require.NoError(t, err)
		require.NoError(t, r.Err())
		f.work[i] = Questions{Ask: f.study.Questions(), Rows: rows, Hospitals: len(files)}
	}
	return f
}

// remembering is config for a hospital that keeps in mind who was in the sums over its table.
func (f *federation) remembering(i int, file string) setup {
	cfg := f.config(i)
	var err error
	cfg.Sums, err = OpenSums(f.Homes[i], file, file, f.Roster, f.study)
	require.NoError(f.t, err)
	cfg.Sums.Wait = time.Minute
	cfg.StudyWork, err = cfg.Sums.Limited(cfg.StudyWork)
	require.NoError(f.t, err)
	return cfg
}

func (f *federation) answered(state []byte) []analysis.Answer {
	f.t.Helper()
	var known analysis.Known
	require.NoError(f.t, known.UnmarshalBinary(state))
	return f.study.Questions().Answer(known)
}

// TestAStudyAnswersAsR: hospitals that each have their own rows only come to the figures that R
// has on all of them.
func TestAStudyAnswersAsR(t *testing.T) {
	long.SkipIfShort(t)

	file, files := cases.Ward(t, t.TempDir())
	dictionary, err := os.ReadFile(file)
	require.NoError(t, err)
	c := cases.Read(t, "ward-logistic-by-hospital")
	f := asking(t, fmt.Sprintf("name = \"ward\"\ndictionary = \"d.toml\"\ntick = \"20ms\"\n[analysis]\nReadmission = %q\n", c.Ask[0]),
		string(dictionary), files)
	c.Check(t, f.answered(f.runAll(f.once)[0]), true)
}

// Questions count patients in each round, so that who is in one sum and not in another would be read
// off the difference: whoever is away is waited for, and all of their sums are first ones.
func TestQuestionsSumTheSameHospitals(t *testing.T) {
	long.SkipIfShort(t)

	file := filepath.Join(t.TempDir(), "table.csv")
	require.NoError(t, os.WriteFile(file, []byte("age\n41\n52\n63\n74\n85\n46\n31\n32\n43\n64\n55\n76\n"), 0o600))
	f := asking(t, "name = \"ages\"\ndictionary = \"d.toml\"\ntick = \"20ms\"\ndeadlines.commit = 5\n[analysis]\nAge = \"lm(age ~ 1)\"\n",
		"[variable]\nage = { range = [0, 120], step = 1 }\n", slices.Repeat([]string{file}, 4))
	keeping := func(i int) setup { return f.remembering(i, file) }
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := keeping(i)
		if i == 0 {
			cfg.Progress = func(p Progress) {
				if p.Finished != nil && len(p.Finished.Included) != 4 {
					t.Errorf("round %d: %v in the sum", p.Round, p.Finished.Included)
				}
			}
		}
		if i == 3 {
			cfg.Hooks.BeforePhase = crashAt(1, protocol.Commit)
			if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
				return nil, fmt.Errorf("no crash: %w", err)
			}
			cfg = keeping(i)
		}
		return f.run(ctx, cfg, i)
	})
	sums, err := store.ReadSums(f.Homes[0])
	if err != nil || len(sums) != 1 || sums[0].At != atFirst || len(sums[0].Members) != 4 {
		t.Fatalf("%+v, %v", sums, err)
	}

	earlier := sums[0]
	earlier.Study = "earlier"
	earlier.Time = time.Now()
	earlier.Members = sums[0].Members[:3]
	earlier.Missing = sums[0].Members[3:]
	require.NoError(t, os.Remove(filepath.Join(f.Homes[0], "sums.jsonl")))
	require.NoError(t, store.AppendSum(f.Homes[0], earlier, true))
	require.NoError(t, os.RemoveAll(filepath.Join(f.Homes[0], "studies")))
	_, err = f.start(keeping(0), 0)
	if e := (*SetError)(nil); !errors.As(err, &e) || e.Waits() || !slices.Equal(e.Hospitals, []string{"h4"}) || e.Study != "earlier" {
		t.Errorf("h4 was left out of an earlier sum: %v", err)
	}
}
