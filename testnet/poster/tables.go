package poster

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"consilium/model"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/paillier"
	"consilium/protocol"
	"consilium/testnet"
	"consilium/testnet/input"
	"consilium/testnet/rig"
)

// TablesOptions say which cells of the poster's tables to compute.
type TablesOptions struct {
	Data        string // folder with diabetes442.csv, or the folder above it
	Bits        int    // of the Paillier key; 0: rig.TestKeyBits
	Settings    []Setting
	AsPublished bool // count hospital 1 twice, as the authors' code did
	Logger      *slog.Logger
	// Tell is called after each round of each setting.
	Tell func(s Setting, round int, took time.Duration)
}

// Setting is a column of a table: step length η, and the iterations N of each part.
type Setting struct {
	Eta        float64
	Iterations int
}

// TablesReport has the results.
type TablesReport struct {
	Bits           int    `json:"bits"`
	Key            string `json:"key"` // how much the Paillier key protects
	Cells          []Cell `json:"cells"`
	AggregateError int64  `json:"aggregate_error"` // largest difference between an opened sum and the plain one
}

// Cell is one hospital in one setting.
type Cell struct {
	Eta        float64 `json:"eta"`
	Iterations int     `json:"iterations"`
	Hospital   int     `json:"hospital"`
	LocalError float64 `json:"local_error"` // mean squared error of what it learned alone
	JointError float64 `json:"joint_error"` // and of what it then learned with the others
	Difference float64 `json:"difference"`  // local less joint

	Published *float64 `json:"published"` // what the poster prints; null where it has no such cell
}

// Tables computes the cells of the poster's tables 1.0 and 2.0. Three real nodes sum gradients under Paillier encryption, and each
// continues from its own weights (see continued).
func Tables(ctx context.Context, opt TablesOptions) (*TablesReport, error) {
	experiment, err := loadTables(opt.Data)
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	report := &TablesReport{Bits: cmp.Or(opt.Bits, rig.TestKeyBits), Cells: []Cell{}}
	if experiment.key, err = dealKey(report.Bits, report.Bits >= paillier.MinBits); err != nil {
		return nil, err
	}
	report.Key = experiment.key.worth
	for _, setting := range opt.Settings {
		if err := experiment.setting(ctx, opt, setting, report); err != nil {
			return report, fmt.Errorf("η %v, %d iterations: %w", setting.Eta, setting.Iterations, err)
		}
	}
	return report, nil
}

// tables has the data of the experiment.
type tables struct {
	rows []model.Design // of each hospital
	test model.Design
	key  *key // one for all settings
}

func loadTables(dir string) (*tables, error) {
	task, _ := model.Embedded("diabetes442")
	file := task.SingleFile.File
	path, err := tableFile(dir, task.Name, file)
	if err != nil {
		return nil, err
	}
	d, _, err := task.ReadTableFile(path)
	if err != nil {
		return nil, err
	}
	z := unitScales(d)
	testRows, parts := posterSplit()
	// The poster's split leaves two rows unused.
	if want := len(testRows) + 2; d.Rows() != want+len(parts)*len(parts[0]) {
		return nil, fmt.Errorf("%s has %d rows; the poster's split is of 442", path, d.Rows())
	}
	t := &tables{test: z.Design(d.Select(testRows))}
	for _, part := range parts {
		t.rows = append(t.rows, z.Design(d.Select(part)))
	}
	return t, nil
}

// tableFile returns the file of an experiment in a folder, or in the folder of its task below it.
func tableFile(dir, task, file string) (string, error) {
	if dir == "" {
		return "", fmt.Errorf("the experiment needs %s: name its folder with --data DIR (`hospital-node data get %s` fetches it)", file,
			task)
	}
	path := filepath.Join(dir, file)
	if below := filepath.Join(dir, task, file); !exists(path) && exists(below) {
		path = below
	}
	return path, nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// setting runs one column.
func (t *tables) setting(ctx context.Context, opt TablesOptions, setting Setting, report *TablesReport) error {
	training := continued{features: t.test.X.Cols - 1, rate: setting.Eta, steps: setting.Iterations}
	if err := training.validate(); err != nil {
		return &input.Error{Cause: err}
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	sums := testnet.Sums{Key: t.key.ThresholdKey, Shares: t.key.shares, Study: study.Study{
		Name:    "tables",
		Task:    "diabetes442",
		Scheme:  protocol.SchemePaillier,
		Trainer: "continued",
		Rate:    setting.Eta,
		Rounds:  setting.Iterations,
		Tick:    "20ms",
		Deadlines: study.Deadlines{
			Commit: 1500,
			Deal:   1500,
			Attest: 1500,
			View:   250,
		},
	}}
	works := make([]*continuing, parties)
	for i, rows := range t.rows {
		times := 1
		if i == 0 && opt.AsPublished {
			times = 2
		}
		works[i] = &continuing{
			training: training,
			rows:     rows,
			alone:    training.learnAlone(rows),
			times:    times,
			fail:     fail,
		}
		sums.Works = append(sums.Works, works[i])
	}
	state, largest, err := sums.Run(ctx, testnet.Options{Logger: opt.Logger, Tell: func(e testnet.Event) {
		if e.What == testnet.RoundDone {
			opt.Tell(setting, int(e.Round), time.Duration(float64(time.Second)*e.Seconds))
		}
	}})
	if err = cmp.Or(context.Cause(ctx), err); err != nil { // the cause of the stop is more useful
		return err
	}
	final, err := model.UnmarshalState(state)
	if err != nil {
		return err
	}
	report.AggregateError = max(report.AggregateError, largest)
	for i, w := range works {
		c := Cell{Eta: setting.Eta, Iterations: setting.Iterations, Hospital: i + 1}
		c.LocalError = training.errorOf(w.alone, t.test)
		c.JointError = training.errorOf(training.weights(w.alone, final), t.test)
		c.Difference = c.LocalError - c.JointError
		report.Cells = append(report.Cells, c)
	}
	return nil
}

// continuing is the work of one hospital (see continued).
type continuing struct {
	training continued
	rows     model.Design
	alone    []float64 // what it learned before
	times    int       // how often its gradient enters the sum
	fail     func(error)
}

var _ rounds.Work = (*continuing)(nil)

// Start returns the state before any sum.
func (c *continuing) Start() ([]byte, error) { return c.training.start().MarshalBinary() }

// Next asks for one more sum of gradients.
func (c *continuing) Next(state []byte) (rounds.Step, bool, error) {
	s, err := model.UnmarshalState(state)
	codec := c.training.codec()
	return rounds.Step{
		Name:         "continue",
		Length:       len(s.Weights),
		FractionBits: codec.FractionBits,
		Limit:        codec.Limit(),
	}, err == nil && !c.training.over(s), err
}

// Update returns the gradient at this hospital's own weights.
func (c *continuing) Update(state []byte) (protocol.Vector, error) {
	s, err := model.UnmarshalState(state)
	if err != nil {
		return nil, err
	}
	gradient := c.training.gradient(c.alone, s, c.rows)
	for i := range gradient {
		gradient[i] *= float64(c.times)
	}
	update := make(protocol.Vector, len(gradient))
	if err := c.training.codec().Encode(update, gradient); err != nil {
		// A node without an update would only wait for the others, or let them go on alone. The poster's tables need all
		// three hospitals, so the run is ended.
		err = fmt.Errorf("round %d: the gradients grow without bound, take a smaller step length: %w", s.Round, err)
		c.fail(err)
		return nil, err
	}
	return update, nil
}

// Apply adds the opened sum.
func (c *continuing) Apply(state []byte, sum protocol.Vector) ([]byte, error) {
	s, err := model.UnmarshalState(state)
	if err != nil {
		return nil, err
	}
	values := make([]float64, len(sum))
	if err := c.training.codec().Decode(values, sum); err != nil {
		return nil, err
	}
	next, err := c.training.apply(s, values)
	if err != nil {
		return nil, err
	}
	return next.MarshalBinary()
}
