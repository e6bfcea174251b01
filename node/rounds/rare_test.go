package rounds

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/node/nodetest"
	"consilium/node/study"
	"consilium/protocol"
)

// The worst question: a study whose label is true of one patient. Its first sum is
// the last that is opened, with every scheme, and a restart does not go past it.
// Where the limit is lifted, each hospital reads that patient's whole row.
func TestOnePatientIsNotAskedAbout(t *testing.T) {
	for i, scheme := range study.Schemes {
		if scheme == study.SchemeShares { // package programs asks
			continue
		}
		for _, limited := range []bool{true, false} {
			if !limited && i > 0 && !long.Run() {
				continue
			}
			name := scheme
			if !limited {
				name += " without a limit"
			}
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				f := newFederation(t, 3, study.Study{Scheme: scheme, Rounds: 1})
				var tables []*model.Dataset
				for _, w := range f.work {
					tables = append(tables, w.(Training).Train)
				}
				patient := nodetest.OnePatient(tables)
				program := f.work[0].(Training).Program
				if limited {
					program = f.limited(t)
				}
				states, errs := f.askRounds(t, program, f.work)
				for i := range states {
					if limited {
						nodetest.CheckRefused(t, i, errs[i])
					} else if errs[i] != nil {
						t.Fatal(errs[i])
					} else {
						nodetest.CheckRead(t, program, states[i], patient)
					}
				}
			})
		}
	}
}

// limited is the program of a study between institutions.
func (f *federation) limited(t *testing.T) *model.Program {
	program, err := f.study.Program(f.Roster.Thresholds())
	require.NoError(t, err)
	return program
}

// askRounds runs every hospital, and those that ended early once more.
func (f *federation) askRounds(t *testing.T, program *model.Program, work []StudyWork) ([]model.State, []error) {
	ctx, cancel := await.Context(t)
	defer cancel()
	states := make([]model.State, len(work))
	errs := make([]error, len(work))
	keys := testKeys(t, f.study.Scheme, 512, f.Roster.Thresholds())
	for range 2 {
		var all sync.WaitGroup
		for i, w := range work {
			all.Go(func() {
				cfg := f.config(i)
				own := w.(Training)
				own.Program = program
				cfg.StudyWork = own
				cfg.Paillier = keys[i]
				cfg.Linger = 5 * time.Second
				cfg.Progress = func(at Progress) {
					if program.Plan().SmallestGroup > 0 && at.Round > 0 {
						t.Errorf("hospital %d goes on to round %d", i+1, at.Round)
					}
				}
				encoded, err := f.run(ctx, cfg, i)
				errs[i] = err
				if err == nil {
					states[i], errs[i] = model.UnmarshalState(encoded)
				}
			})
		}
		all.Wait()
	}
	return states, errs
}

// A task decides by its columns, and by what it calls missing, at which hospitals there
// are rows. Those without any are not counted among the hospitals of a sum: else, with
// three in it, everybody would read the totals of the only one that has some.
func TestHospitalsWithoutRowsHideNobody(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 5, study.Study{Rounds: 1})
	for i := range f.work {
		own := f.work[i].(Training)
		own.Program = f.limited(t)
		for j, name := range own.Train.Features { // no level is rare
			if _, level, ok := strings.Cut(name, "cp="); ok {
				for row := range own.Train.Rows() {
					own.Train.Row(row)[j] = 0
					if fmt.Sprint(1+row%4) == level {
						own.Train.Row(row)[j] = 1
					}
				}
			}
		}
		if i == 1 || i == 3 {
			own.Train = own.Train.Select(nil)
			own.Test = own.Test.Select(nil)
		}
		f.work[i] = own
	}
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		cfg.Logger = slog.New(slog.DiscardHandler)
		cfg.Progress = func(p Progress) {
			if p.Finished != nil && protocol.NewSet(p.Finished.Included...) != protocol.NewSet(1, 3, 5) {
				t.Errorf("round %d is over %v", p.Round, p.Finished.Included)
			}
		}
		return f.run(ctx, cfg, i)
	})
}
