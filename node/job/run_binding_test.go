package job

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/node/record"
	"consilium/node/rounds"
	"consilium/node/store"
	"consilium/node/study"
	"consilium/node/tables/binding"
	"consilium/protocol"
)

// byHand runs a study at hospital i as `run --study` does, on a table of so many patients.
func byHand(ctx context.Context, f *nodetest.Federation, s *study.Study, i, patients int, hooks rounds.Hooks) (*Outcome, error) {
	rows := "number,age,sex\n"
	for k := range patients {
		rows += fmt.Sprintf("%d,%d,%s\n", k, 40+k*k%47, []string{"f", "m"}[k%2])
	}
	file := filepath.Join(f.Homes[i], "export.csv")
	if err := os.WriteFile(file, []byte(rows), 0o600); err != nil {
		return nil, err
	}

	j, err := New(ctx, Place{Home: f.Homes[i], Roster: f.Roster, Self: protocol.Party(i + 1)}, s, file)
	if err != nil {
		return nil, err
	}
	h, err := f.Open(i, f.Options(i))
	if err != nil {
		return nil, err
	}
	defer h.Close()
	log, err := record.Open(f.Homes[i])
	if err != nil {
		return nil, err
	}
	defer log.Close()

	return j.Run(ctx, h, Options{Person: "L. Keller", Record: log, ByHand: true, ReplacesService: true, Rounds: func(ctx context.Context, cfg *rounds.Config) context.Context {
		cfg.Hooks = hooks
		return ctx
	}})
}

func TestARestoredHospitalResumesByHandOnlyWithTheSameTable(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		const text = "name = \"ages\"\ndictionary = \"d.toml\"\ntick = \"20ms\"\n[analysis]\nAge = \"glm(sex ~ age, binomial)\"\n"
		const dictionary = "[variable]\nage = { range = [0, 120], step = 1 }\nsex = { levels = [\"f\", \"m\"] }\n"
		f := nodetest.Honest(t, 3)
		defer f.Simulate().Close()
		s, err := study.Parse([]byte(text), func(string) ([]byte, error) { return []byte(dictionary), nil })
		require.NoError(t, err)
		_, err = s.Settle(f.Roster.Thresholds())
		require.NoError(t, err)

		var others sync.WaitGroup
		defer others.Wait()
		ctx, cancel := await.Context(t)
		defer cancel()
		for i := range 2 {
			others.Go(func() {
				if _, err := byHand(ctx, f, s, i, 90, rounds.Hooks{}); err != nil {
					t.Errorf("hospital %d: %v", i+1, err)
				}
			})
		}

		errLost := errors.New("the machine is lost")
		_, err = byHand(ctx, f, s, 2, 90, rounds.Hooks{BeforeRound: func(_ context.Context, round uint64) error {
			if round == 2 {
				return errLost
			}
			return nil
		}})
		if !errors.Is(err, errLost) {
			t.Fatalf("the first run ends with %v", err)
		}

		// The backup is older than the study.
		resume := func(patients int) (*Outcome, error) {
			require.NoError(t, os.RemoveAll(node.StudyDir(f.Homes[2], s.Hash())))
			require.NoError(t, store.MarkRestored(f.Homes[2], time.Now()))
			return byHand(ctx, f, s, 2, patients, rounds.Hooks{})
		}
		if _, err := resume(130); !errors.Is(err, binding.ErrOtherTable) {
			t.Fatalf("with another table: %v", err)
		}
		if o, err := resume(90); err != nil || !o.Finished {
			t.Errorf("with the same table: %v", err)
		}
	})
}
