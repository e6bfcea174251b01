package rounds

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/table"
	"consilium/node/store"
	"consilium/node/study"
	"consilium/protocol"
)

const voteDictionary = `[variable]
a = { label = "a", range = [0, 100], step = 1 }
b = { label = "b", range = [0, 100], step = 1 }
c = { label = "c", range = [0, 100], step = 1 }
d = { label = "d", range = [0, 100], step = 1 }
back = { label = "back", levels = ["no", "yes"] }
`

// overfitting makes a federation train a network that overfits. The outcome of each hospital's patients depends on a, and on
// chance by as much as noise says. It returns the tables' files.
func overfitting(t *testing.T, f *federation, scheme, arguments string, noise []int) (files []string) {
	text := fmt.Sprintf("name = 'net'\ndictionary = 'd.toml'\nscheme = %q\n[analysis]\n"+
		"Net = \"nnet(back ~ ., hidden = c(12), optimizer = 'adam', rate = 0.1, %s)\"\n", scheme, arguments)
	var err error
	f.study, err = study.Parse([]byte(text), func(string) ([]byte, error) { return []byte(voteDictionary), nil })
	require.NoError(t, err)
	_, err = f.study.Settle(f.Roster.Thresholds())
	require.NoError(t, err)

	for i := range f.work {
		random := rand.New(rand.NewPCG(uint64(i), 1))
		csv := "a,b,c,d,back\n"
		for range 130 {
			a := random.IntN(101)
			back := []string{"no", "yes"}[min(1, max(0, a-50+random.IntN(2*noise[i]+1)-noise[i]))]
			csv += fmt.Sprintf("%d,%d,%d,%d,%s\n", a, random.IntN(101), random.IntN(101), random.IntN(101), back)
		}
		files = append(files, filepath.Join(t.TempDir(), "patients.csv"))
		require.NoError(t, os.WriteFile(files[i], []byte(csv), 0o600))

		rows, _, err := table.Open(t.Context(), &table.Mapping{File: files[i]}, f.study.Variables())
		require.NoError(t, err)
		f.work[i] = Questions{Ask: f.study.Questions(), Rows: rows, Hospitals: len(f.work)}
	}
	return files
}

// trainWithoutTheLast runs the federation, whose last hospital dies for good in a round. It returns the report, and the test loss of
// each round's model on the patients of the other hospitals, which they have measured at home.
func trainWithoutTheLast(f *federation, files []string, round uint64) (report curve.Report, losses []float64) {
	own := make([]map[int]curve.Point, len(files))
	finished := make(chan struct{})
	var final []byte

	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		cfg.Linger = 0
		own[i] = map[int]curve.Point{}
		var err error
		if cfg.Sums, err = OpenSums(f.Homes[i], files[i], files[i], f.Roster, f.study); err != nil {
			return nil, err
		}
		cfg.StudyWork = Evaluating(cfg.StudyWork, func(_ int, p curve.Point) { own[i][p.Round] = p })

		if i < len(files)-1 {
			cfg.Linger = f.config(i).Linger
			state, err := f.run(ctx, cfg, i)
			if i == 0 {
				final = state
				close(finished)
			}
			return state, err
		}
		cfg.Hooks.BeforePhase = crashAt(round, protocol.Describe)
		if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
			return nil, fmt.Errorf("it does not crash: %w", err)
		}
		<-finished
		return final, nil
	})

	var known analysis.Known
	require.NoError(f.t, known.UnmarshalBinary(final))
	report, _ = f.study.Questions().Trainings(known)[0].Report()
	for round := range report.Round() + 1 {
		var total, tested float64
		for _, points := range own[:len(own)-1] {
			total += points[round].Metrics["loss"] * float64(points[round].Tested)
			tested += float64(points[round].Tested)
		}
		losses = append(losses, total/tested)
	}
	return report, losses
}

func TestANetworkKeepsItsBestModelAfterALastingDropout(t *testing.T) {
	long.SkipIfShort(t)

	for name, c := range map[string]struct {
		scheme, arguments string
		noise             []int
		dies              uint64
		end               curve.End
	}{
		"before it overfits":      {protocol.SchemeShamir, "rounds = 20", []int{90, 90, 90, 90}, 5, curve.Finished},
		"the joint loss jumps up": {protocol.SchemeMasked, "rounds = 20", []int{90, 90, 90, 1}, 6, curve.Finished},
		"the joint loss drops":    {protocol.SchemeShamir, "rounds = 60, patience = 20", []int{60, 60, 60, 900}, 20, curve.Early},
	} {
		if c.scheme != protocol.SchemeMasked && !long.Run() {
			continue
		}
		virtually(t, 4, study.Study{}, func(t *testing.T, f *federation) {
			report, losses := trainWithoutTheLast(f, overfitting(t, f, c.scheme, c.arguments, c.noise), c.dies)

			least := slices.Min(losses)
			t.Logf("%s: round %d is kept after %d votes, of %.3f", name, report.Chosen, report.Votes, losses)
			if losses[len(losses)-1] < 1.05*least {
				t.Errorf("%s: the network does not overfit", name)
			}
			if losses[report.Chosen] > 1.04*least || report.Votes == 0 || report.Unequal > 0 || report.LastKept || report.End != c.end {
				t.Errorf("%s: %s", name, report.Text())
			}

			sums, err := store.ReadSums(f.Homes[0])
			require.NoError(t, err)
			votes := slices.DeleteFunc(sums, func(s store.Sum) bool { return !strings.HasSuffix(s.At, "/vote") })
			if len(votes) != report.Votes {
				t.Errorf("%s: the sets of %d of %d votes are on record", name, len(votes), report.Votes)
			}
		})
	}
}
