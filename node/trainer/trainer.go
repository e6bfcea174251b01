package trainer

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"consilium/protocol"
)

// Config holds what a hospital contributes to a study that a program trains.
type Config struct {
	Place
	Hospital string
	Number   int           // of the hospital, from 1
	Rows     []byte        // CSV with a header, or nil
	Layout   Layout        // of the rows
	Limit    time.Duration // for a round of the program; 0: an hour
	Logger   *slog.Logger
	// Trained is called with every answer, before it is weighted and rounded. Demonstrations use it to compare the joint model
	// with the same computation in the clear.
	Trained func(round int, examples int64, values []byte)
}

// Trainer is a hospital's program during a study.
type Trainer struct {
	*Plan
	cfg Config
	ctx context.Context
	end context.CancelFunc

	mu      sync.Mutex
	running *process
	ending  *process // its study has ended, and the program may finish
	first   *trained // the first round's answer: its examples are summed before its values
	failed  int      // rounds in a row
	resting time.Time
}

// New prepares the program. It runs from the first round that needs it until the study or the context ends.
func New(ctx context.Context, p *Plan, cfg Config) *Trainer {
	cfg.Limit = cmp.Or(cfg.Limit, time.Hour)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	t := &Trainer{Plan: p, cfg: cfg}
	t.ctx, t.end = context.WithCancel(ctx)
	context.AfterFunc(t.ctx, t.Close)
	return t
}

// Close ends the program at once, even during an update.
func (t *Trainer) Close() {
	t.end()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range []*process{t.running, t.ending} {
		if p != nil {
			p.kill()
			<-p.gone
		}
	}
	t.running, t.ending = nil, nil
}

// finish lets the program end by itself, after a running update.
func (t *Trainer) finish() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.running != nil {
		t.running.end()
		t.running, t.ending = nil, t.running
	}
}

// Start returns the state before the first round: the untrained model, which the bundle names.
func (t *Trainer) Start() ([]byte, error) {
	if t.Values != "" {
		values, err := base64.StdEncoding.DecodeString(t.Values)
		return t.begin(values), err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	ctx, cancel := context.WithTimeoutCause(t.ctx, t.cfg.Limit, errLate)
	defer cancel()
	model, values, err := t.launch(ctx)
	if err != nil {
		return nil, fmt.Errorf("the program cannot make the untrained model: %w", err)
	}
	if digest(values) != t.Untrained {
		return nil, fmt.Errorf("this hospital's program makes another untrained model than the study's (%d tensors): its libraries, or "+
			"their versions, differ from those of who proposed the study", len(model.Tensors))
	}
	return t.begin(values), nil
}

func digest(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

var errLate = errors.New("it takes longer than a round may (deadlines.training of the study)")

// launch starts the program, and compares its model with the study's.
func (t *Trainer) launch(ctx context.Context) (model answer, values []byte, err error) {
	p, model, values, err := t.cfg.greet(ctx, t.Bundle, Start{
		Study:    t.Study,
		Parties:  t.Parties,
		Rounds:   t.Rounds,
		Seed:     t.Seed,
		Settings: t.Settings.Settings,
	})
	if err != nil {
		return model, nil, err
	}
	var metrics []string
	if err := json.Unmarshal(model.Metrics, &metrics); err != nil || !t.same(model.Tensors, metrics) {
		p.kill()
		return model, nil, errors.New("it trains another model, or measures something else, than the study says")
	}
	t.running = p
	return model, values, nil
}

// greet starts a program, and reads the model that it trains.
func (cfg Config) greet(ctx context.Context, b *Bundle, s Start) (p *process, model answer, values []byte, err error) {
	if p, err = cfg.Place.launch(b); err != nil {
		return nil, model, nil, err
	}
	s.Type, s.Protocol, s.Hospital, s.Number, s.Bytes = "start", 1, cfg.Hospital, cfg.Number, len(cfg.Rows)
	s.Layout = cfg.Layout
	if s.Settings == nil {
		s.Settings = map[string]any{}
	}
	err = p.within(ctx, func() (err error) {
		if err = say(p.in, s, cfg.Rows); err != nil {
			return errGone
		}
		if model, err = hearFirst(p.out); err != nil {
			return err
		}
		if model.Type != "model" {
			return cfg.refused(model, "model")
		}
		if err := checkTensors(model.Tensors); err != nil {
			return err
		}
		if values, err = body(p.out, model, 4*(&Bundle{Tensors: model.Tensors}).Size()); err != nil {
			return err
		}
		return checkValues(model.Tensors, values)
	})
	if err != nil {
		p.kill()
	}
	return p, model, values, err
}

// refused returns the error for an unexpected frame. The program's own text can contain patients' values, so it goes only into
// the program's log.
func (cfg Config) refused(a answer, want string) error {
	if a.Type != "error" {
		return fmt.Errorf("a frame of type %s, and %s was due", a.Type, want)
	}
	if cfg.Log != nil {
		fmt.Fprintln(cfg.Log, a.Why)
	}
	return errSaysSo
}

var errSaysSo = errors.New("it says that it failed")

// Update returns this hospital's update for a round. If a program dies, or its answer cannot be read, it is restarted once.
func (t *Trainer) Update(encoded []byte) (protocol.Vector, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s, err := t.open(encoded)
	if err != nil {
		return nil, err
	}
	step, _ := t.step(s.step())
	answer, err := t.answer(s, step)
	if err != nil {
		return nil, t.rest(err)
	}
	t.failed = 0
	if t.cfg.Trained != nil && step == StepTrain {
		t.cfg.Trained(s.step(), answer.examples, answer.values)
	}
	v, err := t.encode(s, step, *answer)
	if err == nil && len(v) > counts && v[2] > 0 {
		t.cfg.Logger.Warn("the program's change is shortened to what the study allows", "round", s.step(),
			"tensors", strings.Join(t.beyondRange(s, *answer), "; "), "help", "give a tensor a range of its own, where the program "+
				"describes its model")
	}
	return v, err
}

// rest waits longer and longer before it restarts a program that fails in every round.
func (t *Trainer) rest(err error) error {
	if t.failed++; t.failed > 2 {
		t.resting = time.Now().Add(min(time.Second<<min(t.failed-3, 10), 5*time.Minute))
	}
	return fmt.Errorf("the program that trains: %w%s", err, t.where())
}

// where names the file with the program's output.
func (t *Trainer) where() string {
	if l, ok := t.cfg.Log.(*Log); ok && !t.cfg.isBehindSocket() {
		return "; what it wrote is in " + l.Name()
	}
	return ""
}

// answer lets the program train, or returns its earlier answer for the same model.
func (t *Trainer) answer(s state, step string) (*trained, error) {
	if first := t.first; first != nil && s.step() == 1 {
		t.first = nil
		return first, nil
	}
	if t.first != nil && step == StepCount { // the round had no result, and is repeated
		return t.first, nil
	}
	if time.Now().Before(t.resting) {
		return nil, errors.New("it failed in several rounds, and is started again later")
	}
	ctx, cancel := context.WithTimeoutCause(t.ctx, t.cfg.Limit, errLate)
	defer cancel()
	answer, err := t.ask(ctx, s, step)
	if err != nil && ctx.Err() == nil && !errors.Is(err, errSaysSo) {
		t.cfg.Logger.Warn("the program that trains is started again", "round", s.step(), "why", err)
		answer, err = t.ask(ctx, s, step)
	}
	if err == nil && step == StepCount {
		t.first = answer
	}
	return answer, err
}

// ask runs one round of the program.
func (t *Trainer) ask(ctx context.Context, s state, step string) (a *trained, err error) {
	if t.running == nil {
		if _, _, err := t.launch(ctx); err != nil {
			return nil, err
		}
	}
	p, round := t.running, max(s.step(), 1)
	err = p.within(ctx, func() error {
		a, err = t.exchange(p, s, task{
			Type:     "round",
			Round:    round,
			Train:    step != StepEvaluate,
			Evaluate: len(t.Metrics) > 0,
			Seed:     t.Seed + uint64(round),
			Joint:    s.metrics(t.Metrics),
			Bytes:    len(s.model),
		})
		return err
	})
	if err != nil && !errors.Is(err, errSaysSo) {
		p.kill()
		t.running = nil
	}
	return a, err
}

func (t *Trainer) exchange(p *process, s state, round task) (*trained, error) {
	if err := say(p.in, round, s.model); err != nil {
		return nil, errGone
	}
	heard, err := hear(p.out)
	if err != nil {
		return nil, err
	}
	if heard.Type != "update" {
		return nil, t.cfg.refused(heard, "update")
	}
	if heard.Round != round.Round {
		return nil, fmt.Errorf("an update of round %d, and this is %d", heard.Round, round.Round)
	}
	want := 0
	if round.Train {
		want = len(s.model)
	}
	values, err := body(p.out, heard, want)
	if err != nil {
		return nil, err
	}
	a, err := t.read(heard, values)
	return &a, err
}

// Apply returns the state after a round. After the last one the program may end.
func (t *Trainer) Apply(encoded []byte, sum protocol.Vector) ([]byte, error) {
	next, err := t.Plan.Apply(encoded, sum)
	if err == nil {
		if step, _, _ := t.Next(next); step == "" {
			go t.finish() // it may still compute a round that ended without it
		}
	}
	return next, err
}

// Predict lets a program predict for each row of its table, with a model that hospitals trained.
func Predict(ctx context.Context, p *Plan, cfg Config, model []byte, rows int) ([]float64, error) {
	t := New(ctx, p, cfg)
	defer t.Close()
	if _, _, err := t.launch(t.ctx); err != nil {
		return nil, fmt.Errorf("the program: %w", err)
	}
	var values []byte
	err := t.running.within(t.ctx, func() error {
		if err := say(t.running.in, task{
			Type:    "round",
			Predict: true,
			Seed:    p.Seed,
			Bytes:   len(model),
		}, model); err != nil {
			return errGone
		}
		heard, err := hear(t.running.out)
		if err == nil && heard.Type != "prediction" {
			err = cfg.refused(heard, "prediction")
		}
		if err == nil {
			values, err = body(t.running.out, heard, 4*rows)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("the program predicts nothing: %w", err)
	}
	predictions := make([]float64, rows)
	for i := range predictions {
		predictions[i] = float(values, i)
	}
	return predictions, nil
}

// Inspect starts a program to see what it trains. It completes the bundle.
func Inspect(ctx context.Context, cfg Config, b *Bundle, s Start) error {
	if err := checkSettings(s.Settings); err != nil {
		return err
	}
	p, model, values, err := cfg.greet(ctx, b, s)
	if err != nil {
		return fmt.Errorf("the program: %w", err)
	}
	defer p.end()
	if err := json.Unmarshal(model.Metrics, &b.Metrics); err != nil && len(model.Metrics) > 0 {
		return errors.New("the program: the metrics of a model are a list of names")
	}
	b.Tensors, b.Untrained, b.Values = model.Tensors, digest(values), ""
	if len(values) <= embedded {
		b.Values = base64.StdEncoding.EncodeToString(values)
	}
	return b.check()
}
