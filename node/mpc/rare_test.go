package mpc

import (
	"errors"
	"os"
	"sync"
	"testing"

	"consilium/internal/test/require"

	"consilium/internal/test/await"
	"consilium/model"
	"consilium/node/nodetest"
	"consilium/protocol/spdz/learning"
)

// TestOnePatientIsNotAskedAbout asks the worst question on shares: only one patient has the study's label. The first sum that
// opens is also the last, and a restart does not continue. With the disclosure rule switched off, each hospital reads that
// patient's whole row.
func TestOnePatientIsNotAskedAbout(t *testing.T) {
	for name, limited := range map[string]bool{"limited": true, "without a limit": false} {
		t.Run(name, func(t *testing.T) {
			task, _ := model.Embedded("synthetic")
			program, err := model.NewProgram(model.Plan{Task: task, Rounds: 1, Hospitals: 3, SmallestGroup: model.SmallestGroup})
			require.NoError(t, err)
			if !limited {
				program = program.Unlimited()
			}
			hospitals, err := model.Generate(1, 3)
			require.NoError(t, err)
			var tables []*model.Dataset
			for _, h := range hospitals {
				tables = append(tables, h.Data)
			}
			patient := nodetest.OnePatient(tables)
			states, errs := newParties(t, 3).ask(program, tables)
			for i := range states {
				if !limited {
					if errs[i] != nil {
						t.Fatal(errs[i])
					}
					nodetest.CheckRead(t, program, states[i], patient)
					continue
				}
				nodetest.CheckRefused(t, i, errs[i])
			}
		})
	}
}

// ask runs every hospital. If the study ends, it runs hospital 1 once more, alone, which must not begin again.
func (p *parties) ask(program *model.Program, tables []*model.Dataset) ([]model.State, []error) {
	ctx, cancel := await.Context(p.t)
	defer cancel()
	plan, err := learning.NewPlan(program, len(tables), learning.Settings{})
	require.NoError(p.t, err)
	states := make([]model.State, len(tables))
	errs := make([]error, len(tables))
	learn := func(m *Mesh, i int) {
		part := learning.Study{
			Plan:  plan,
			Train: tables[i],
			Tell: func(at learning.Progress) {
				if program.Plan().SmallestGroup > 0 && at.Step != "standardise" {
					p.t.Errorf("hospital %d goes on to %s", i+1, at.Step)
				}
			},
		}
		result, _, err := m.LearnOnShares(ctx, shared, part)
		errs[i] = err
		if err == nil {
			states[i] = result.State
		}
	}
	var all sync.WaitGroup
	for i := range tables {
		m := p.begin(i + 1)
		all.Go(func() { learn(m, i) })
	}
	all.Wait()
	if errs[0] != nil {
		p.kill(1)
		again := p.begin(1)
		learn(again, 0)
		if _, err := os.Stat(again.sharesDir()); !errors.Is(err, os.ErrNotExist) {
			p.t.Errorf("shares are kept: %v", err)
		}
	}
	return states, errs
}
