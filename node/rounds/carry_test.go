package rounds

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/node/study"
	"consilium/paillier/testkey"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// carrying makes four hospitals train a network that carries gradients. Before each round, each checks that the total counts every
// hospital's rows exactly once, with their fade.
func carrying(t *testing.T, f *federation, schemeName string) {
	overfitting(t, f, schemeName, "rounds = 1", []int{90, 90, 90, 90}) // for its tables

	text := fmt.Sprintf("name = 'net'\ndictionary = 'd.toml'\nscheme = %q\ncarry = true\n"+
		"analysis.Net = 'nnet(back ~ a, hidden = 1, rounds = 8, test = 0)'\n", schemeName)
	var err error
	f.study, err = study.Parse([]byte(text), func(string) ([]byte, error) { return []byte(voteDictionary), nil })
	require.NoError(t, err)
	_, err = f.study.Settle(f.Roster.Thresholds())
	require.NoError(t, err)

	for i := range f.work {
		q := f.work[i].(Questions)
		q.Ask = f.study.Questions()
		q.Self = protocol.Party(i + 1)
		q.Seen = func(known analysis.Known) {
			latest := float64(q.Ask.TrainingRound(known) - 1)
			if latest < 1 {
				return
			}

			var want float64
			for _, round := range known["0/carried rounds"] {
				want += float64(q.Rows.Rows) * math.Pow(0.98, latest-round) * math.Pow(round/latest, 2)
			}
			if total := known["0/carried total"]; total == nil || !(math.Abs(total[len(total)-1]-want) < 1e-9) {
				t.Errorf("after round %v the total is %v, want %v rows at its end", latest, total, want)
			}
		}
		f.work[i] = q
	}
}

func TestCarriedGradientsSurviveARestartAndARestore(t *testing.T) {
	long.SkipIfShort(t)

	for _, name := range []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier} {
		if name != protocol.SchemeShamir && !long.Run() {
			continue
		}
		virtually(t, 4, study.Study{}, func(t *testing.T, f *federation) {
			carrying(t, f, name)
			keys := make([]*scheme.PaillierKey, 4)
			if name == protocol.SchemePaillier {
				public, shares, err := testkey.Deal(2048, len(keys), scheme.HolderThreshold(f.Roster.Thresholds()))
				require.NoError(t, err)
				for i := range keys {
					keys[i], err = scheme.NewPaillierKey(public, shares[i])
					require.NoError(t, err)
				}
			}

			f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				cfg := f.config(i)
				cfg.Paillier = keys[i]
				switch i {
				case 2:
					crashing := cfg
					crashing.Hooks.BeforePhase = crashAt(4, protocol.Deal)
					if _, err := f.run(ctx, crashing, i); !errors.Is(err, errCrash) {
						return nil, fmt.Errorf("it does not crash: %w", err)
					}
				case 3:
					if err := loseDisk(ctx, f, cfg, i, 7, protocol.Commit); err != nil {
						return nil, err
					}
				}
				return f.run(ctx, cfg, i)
			})
		})
	}
}

func TestOnlyANamedHospitalAddsToACarriedTotal(t *testing.T) {
	state, err := analysis.Known{"0/carried total": {1}}.MarshalBinary()
	require.NoError(t, err)
	if _, err := (Questions{}).Update(state, Draw{}); err == nil || !strings.Contains(err.Error(), "Questions.Self") {
		t.Errorf("got %v, want an error that names the missing field", err)
	}
}
