package sweep

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"consilium/model/curve"
	"consilium/model/table"
	"consilium/node/rounds"
	"consilium/node/trainer"
	"consilium/protocol"
	"consilium/testnet/reference"
)

// Program is the Learner of a user's training program. Each hospital runs it in a process of its own, which survives absences.
type Program struct {
	Plan *trainer.Plan // this run's own copy
	// Config returns a hospital's configuration for this run. Party 0 gets a private folder and a log of its own, and no rows.
	Config func(protocol.Party) trainer.Config
	// Tables and Tests hold each hospital's rows and its test patients. They are nil if the program finds its data itself.
	Tables    []*table.Table
	Tests     [][]bool
	Variables []string // that the program gets
	// Output returns the end of what a hospital's program has written, for errors.
	Output func(protocol.Party) string
	// SaveFiles lets scripts run to their end with the last state, and keeps what the programs have written in a folder.
	// Warnings reports writes to files that they share.
	SaveFiles func(final []byte, dir string) error
	Warnings  func() []string
	Cleanup   func()

	ctx       context.Context
	trainers  map[protocol.Party]*trainer.Trainer
	snapshots map[int][]byte // states, by the round of training that led to them
	final     []byte         // the state that Result has scored
	rounds    int            // of training, once they are known
}

// Open prepares the hospitals' programs. Each starts when it is first needed, and ends with ctx or Close.
func (p *Program) Open(ctx context.Context) *Program {
	p.ctx = ctx
	p.snapshots = map[int][]byte{}
	p.trainers = map[protocol.Party]*trainer.Trainer{}
	return p
}

func (p *Program) trainer(party protocol.Party) *trainer.Trainer {
	if p.trainers[party] == nil {
		p.trainers[party] = trainer.New(p.ctx, p.Plan, p.Config(party))
	}
	return p.trainers[party]
}

// Work returns a hospital's trainer, whose errors have the program's last output. One person holds all tables here, and may read it.
func (p *Program) Work(party protocol.Party) rounds.StudyWork {
	explain := func(_ []byte, compute func() (protocol.Vector, error)) (protocol.Vector, error) {
		update, err := compute()
		if err != nil {
			return nil, fmt.Errorf("%w%s", err, p.Output(party))
		}
		return update, nil
	}
	return intercepted{lastingProgram{rounds.External{Trainer: p.trainer(party)}}, explain}
}

// These limit the points of a program's learning curve, each of which costs an evaluation at every hospital.
const (
	maxSnapshots     = 50
	maxSnapshotBytes = 512 << 20
)

// Observe keeps the states of evenly spaced rounds for scoreRounds, and returns nil. An evaluation during the training could change it,
// for instance by drawing from the program's random numbers.
func (p *Program) Observe(state []byte) *Scores {
	result, err := p.Plan.Result(state)
	if err != nil || len(p.Plan.Metrics) == 0 {
		return nil // Result reports the error
	}

	const modelsInState = 5 // the latest, two kept ones, and the moments of Adam
	count := max(1, min(maxSnapshots, maxSnapshotBytes/(modelsInState*len(result.Model))))
	p.rounds = cmp.Or(p.rounds, p.Plan.RoundsFor(result.Examples))
	every := (p.rounds + count - 1) / count
	if round := result.Round; round > 0 && p.snapshots[round] == nil && (round == 1 || round%every == 0 || round == p.rounds) {
		p.snapshots[round] = state
	}
	return nil
}

// scoreRounds fills in the metrics of the rounds that have a snapshot.
func (p *Program) scoreRounds(all []Round) error {
	// Without a rule for choosing a model, the result of a state is its latest model.
	rule := p.Plan.Rule
	p.Plan.Rule = curve.Rule{}
	defer func() { p.Plan.Rule = rule }()

	for i, round := range all {
		if state := p.snapshots[round.Trains]; state != nil && !round.Repeated {
			scores, err := p.score(state, p.trainer)
			if err != nil {
				return err
			}
			all[i].Metrics = scores.All
		}
	}
	return nil
}

// Result lets every hospital's program evaluate the kept model.
func (p *Program) Result(state []byte) (*Scores, error) {
	p.final = state
	return p.score(state, p.trainer)
}

func (p *Program) score(state []byte, trainerOf func(protocol.Party) *trainer.Trainer) (*Scores, error) {
	if len(p.Plan.Metrics) == 0 {
		return nil, nil
	}

	scores := &Scores{}
	for _, party := range protocol.AllOf(p.Plan.Parties).Parties() {
		point, err := trainerOf(party).EvaluateResult(state)
		if err != nil {
			return nil, fmt.Errorf("score the model at hospital %d: %w%s", party, err, p.Output(party))
		}

		metrics := finite(point.Metrics)
		for name := range metrics {
			if strings.Contains(strings.ToLower(name), "auc") { // it is no mean over examples
				delete(metrics, name)
			}
		}
		scores.Round = point.Round
		scores.add(metrics, point.Tested)
		scores.weights = append(scores.weights, point.Weights)
	}
	return scores.pool(), nil
}

// Baselines lets the program train on each hospital's rows alone, and on all of them together. Each training chooses its model on its
// own test patients. A program that finds its data by its hospital's number has no baselines, since each of them runs as number 1.
// Nor has a private training, whose noise is sized for the federation.
func (p *Program) Baselines(ctx context.Context) (*Baselines, error) {
	if len(p.Plan.Metrics) == 0 || p.Tables == nil || p.Plan.Privacy != nil {
		return nil, nil
	}

	alone := &Program{Plan: p.Plan.ForOneHospital(), Config: func(party protocol.Party) trainer.Config {
		cfg := p.Config(party)
		cfg.StudySuffix += fmt.Sprintf("-baseline-%d", party)
		cfg.Number = 1
		cfg.Secrets = reference.Secrets(p.Plan.Seed, 1, 1)
		if party == 0 {
			cfg.SetTable(concatenate(p.Tables), p.Variables, slices.Concat(p.Tests...))
		}
		return cfg
	}}
	defer alone.Open(ctx).closeTrainers()

	figures := func(party protocol.Party) Metrics {
		state, err := trainAlone(ctx, alone.trainer(party))
		if err != nil {
			return nil
		}
		scores, err := p.score(state, alone.trainer)
		if err != nil {
			return nil
		}
		return scores.All
	}

	b := &Baselines{}
	for _, party := range protocol.AllOf(p.Plan.Parties).Parties() {
		b.Alone = append(b.Alone, figures(party))
	}
	b.Pooled = figures(0)
	return b, ctx.Err()
}

// trainAlone runs a plan of one hospital, whose update is the sum. It leaves the program running, to score other models.
func trainAlone(ctx context.Context, t *trainer.Trainer) ([]byte, error) {
	state, err := t.Start()
	for err == nil && ctx.Err() == nil {
		var step string
		if step, _, err = t.Next(state); err != nil || step == "" {
			break
		}

		var update protocol.Vector
		if update, err = t.Update(state); err == nil {
			state, err = t.Plan.Apply(state, update)
		}
	}
	return state, err
}

// concatenate returns one table with the rows of all. Patients of different hospitals stay different.
func concatenate(tables []*table.Table) *table.Table {
	all := table.Empty(tables[0].Dictionary)
	all.Files = map[string][]string{}
	serials := uint64(0)
	for _, t := range tables {
		for name, column := range t.Columns {
			// The column of a file or a text holds indices into the table's own list.
			offset := float64(len(all.Files[name]))
			for _, value := range column {
				all.Columns[name] = append(all.Columns[name], value+offset)
			}
		}
		for name, files := range t.Files {
			all.Files[name] = append(all.Files[name], files...)
		}

		serialOf := map[uint64]uint64{}
		for row := range t.Rows {
			subject := uint64(row)
			if t.Subjects != nil {
				subject = t.Subjects[row]
			}
			if _, seen := serialOf[subject]; !seen {
				serialOf[subject] = serials
				serials++
			}
			all.Subjects = append(all.Subjects, serialOf[subject])
		}
		all.Rows += t.Rows
		all.Repeats = all.Repeats || t.Repeats
	}
	return all
}

func (p *Program) closeTrainers() {
	for _, t := range p.trainers {
		t.Close()
	}
	clear(p.trainers)
}

// Close ends the programs, and removes their files.
func (p *Program) Close() {
	p.closeTrainers()
	p.Cleanup()
}

// finish ends the programs, and keeps their files in dir unless it is empty.
func (p *Program) finish(run *Run, dir string) error {
	p.closeTrainers()
	for _, warning := range p.Warnings() {
		run.Cautions = append(run.Cautions, strings.TrimSuffix(warning, "."))
	}
	return p.SaveFiles(p.final, dir)
}
