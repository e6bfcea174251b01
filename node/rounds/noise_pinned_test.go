package rounds

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"testing/cryptotest"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node/budget"
	"consilium/node/driver"
	"consilium/node/nodetest"
	"consilium/node/record"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
	"consilium/protocol"
)

func init() { trainertest.Serve() }

const pinnedDictionary = `[variable]
age = { range = [0, 1000] }
marker = { range = [-50, 50] }
ward = { levels = ['north', 'south'] }
ill = { levels = ['no', 'yes'] }
stage = { levels = ['early', 'middle', 'late'] }
stay = { range = [0, 1000] }
`

// pins are digests of all that the members of a private study send, agree on, pay and report.
type pins struct{ updates, states, charges, results string }

type privateStudy struct {
	study string
	want  pins
}

func privateStudies() map[string]privateStudy {
	const helped = "helpers = ['h5']\ndictionary = 'd.toml'\n[privacy]\nepsilon = 8\n"
	const adaptive = " ~ age + marker + ward, adaptive = TRUE, revision = 6"
	ask := func(keys, call string) string { return keys + "[analysis]\nQ = '" + call + "'\n" }

	return map[string]privateStudy{
		"two classes":   {ask(helped, "nnet(ill"+adaptive+")"), pins{"b75c5b50", "284b2ea9", "e9c2d9c6", "fd0e89b1"}},
		"hidden units":  {ask(helped, "nnet(ill"+adaptive+", hidden = 8)"), pins{"fe8e8f03", "f8ce5033", "df8ecdb2", "3b4ba2b7"}},
		"three classes": {ask(helped, "nnet(stage"+adaptive+")"), pins{"4cda3b9a", "2bdb8b46", "e9c2d9c6", "d26a201f"}},
		"a number":      {ask(helped, "nnet(stay"+adaptive+", hidden = 8)"), pins{"63bf0c8a", "9f848c4a", "df8ecdb2", "7f7ea010"}},
		"survival":      {ask(helped, "nnet(Surv(stay, ill)"+adaptive+")"), pins{"f0cbd3ff", "e875f23c", "5dfdd060", "110449bd"}},
		"DP-SGD":        {ask(helped, "nnet(ill ~ age + stage, hidden = 2, rounds = 6, sampling = 0.5)"), pins{"136a0f92", "1daabae7", "82f6126c", ""}},
		"a question":    {ask("dictionary = 'd.toml'\n[privacy]\nepsilon = 8\n", "glm(ill ~ age, binomial)"), pins{"8bcd6b5d", "8e533cc3", "5011a49b", ""}},
		"a task":        {"task = 'synthetic'\ntrainer = 'fedsgd'\nrounds = 3\n[privacy]\nepsilon = 8\n", pins{"c43badd5", "3f5043a4", "9fbc66cb", ""}},
		"a program": {"rounds = 3\nhelpers = ['h5']\n[privacy]\nepsilon = 8\n[program]\nfile = 'program.toml'\n" +
			"[program.settings]\nclips = true\nexamples = 500\n", pins{"e26498e5", "f128d670", "83ff7a5e", ""}},
	}
}

// The node goes by the steps alone, so it makes no difference that a wrapper hides the type of each work here.
func TestEveryMethodGetsItsNoiseAndPays(t *testing.T) {
	for _, name := range []string{"two classes", "DP-SGD", "a question", "a task", "a program"} {
		t.Run(name, func(t *testing.T) {
			p := newPinnedStudy(t, "name = 's'\n"+privateStudies()[name].study)
			first := &watchedWork{StudyWork: p.parts[0].StudyWork}
			p.parts[0].StudyWork = first
			p.run()

			nominations := map[string]int{"two classes": 1}[name]
			if bare := first.countBare(); len(first.exact) < 3 || bare != nominations {
				t.Errorf("%d of %d updates have no noise, want %d", bare, len(first.exact), nominations)
			}

			// The first member is in all sums. The default training may skip its last, and a regression may converge early.
			spent, err := budget.Spent(p.Homes[0])
			require.NoError(t, err)
			if cost := p.study.Cost(); !p.study.ProtectsExamples() && !(spent > 0.8*cost && spent < 1.001*cost) {
				t.Errorf("ρ = %v is spent, want about %v", spent, cost)
			}
		})
	}
}

// watchedWork keeps each update, to which the node adds the noise, and a copy without it.
type watchedWork struct {
	StudyWork
	sent, exact []protocol.Vector
}

func (w *watchedWork) Update(state []byte, d Draw) (protocol.Vector, error) {
	update, err := w.StudyWork.Update(state, d)
	w.sent, w.exact = append(w.sent, update), append(w.exact, slices.Clone(update))
	return update, err
}

func (w *watchedWork) countBare() (count int) {
	for i, sent := range w.sent {
		if slices.Equal(sent, w.exact[i]) {
			count++
		}
	}
	return count
}

func TestWorkOfAnUnknownTypeIsRefused(t *testing.T) {
	exact, err := study.New(study.Study{Task: "synthetic"})
	require.NoError(t, err)
	private := privateNetworkStudy(t, "")

	for name, c := range map[string]struct {
		study *study.Study
		work  StudyWork
	}{
		"a wrapper":                          {exact, &watchedWork{StudyWork: Questions{}}},
		"a wrapper in a private study":       {private, &watchedWork{StudyWork: PrivateNetwork{}}},
		"exact questions in a private study": {private, Questions{}},
		"noisy questions in an exact study":  {exact, NoisyQuestions{}},
	} {
		if work, err := (&Sums{home: t.TempDir(), study: c.study}).Limited(c.work); work != nil || err == nil {
			t.Errorf("%s passes as %T with the error %v, want a refusal", name, work, err)
		}
	}
}

// A study that is resumed after an upgrade must send the same bytes again, or one sum would be revealed under two noises. So a change
// to these digests needs a new revision of the method, or a new computation number.
//
// The fifth member has no patients where a study allows that, and the fourth misses every third round.
func TestPrivateSumsKeepTheirBits(t *testing.T) {
	for name, c := range privateStudies() {
		t.Run(name, func(t *testing.T) {
			p := newPinnedStudy(t, "name = 's'\n"+c.study)
			got, state := p.run()
			got.results = p.results(state)
			if runtime.GOARCH != "amd64" {
				t.Skip("other processors may fuse the products in a hospital's own update")
			}
			if got != c.want {
				t.Errorf("got %#v, want %#v", got, c.want)
			}
		})
	}
}

// pinnedStudy plays the rounds of a study without a network, among members with fixed keys.
type pinnedStudy struct {
	*nodetest.Federation
	t     *testing.T
	study *study.Study
	parts []*part
}

func newPinnedStudy(t *testing.T, text string) *pinnedStudy {
	cryptotest.SetGlobalRandom(t, 1)
	p := &pinnedStudy{Federation: nodetest.Honest(t, 5), t: t}

	var err error
	p.study, err = study.Parse([]byte(text), func(name string) ([]byte, error) {
		if name == "d.toml" {
			return []byte(pinnedDictionary), nil
		}
		bundle := &trainer.Bundle{}
		err := trainer.Inspect(t.Context(), trainer.Config{Command: trainertest.Command(), Folder: t.TempDir()}, bundle,
			trainer.Start{Settings: map[string]any{"clips": true, "examples": 500}})
		// The digests are those of a stored pack, and this later key would change the study's hash.
		return bytes.Replace(bundle.Encode(), []byte("tensor_levels = true\n"), nil, 1), err
	})
	require.NoError(t, err)
	_, err = p.study.Settle(p.Roster.Thresholds())
	require.NoError(t, err)

	for i := range p.Homes {
		p.parts = append(p.parts, p.open(i))
	}
	return p
}

// open returns the part of member i, as package job sets it up.
func (p *pinnedStudy) open(i int) *part {
	t, s := p.t, p.study
	h, err := p.Open(i, p.Options(i))
	require.NoError(t, err)
	t.Cleanup(func() { h.Close() })

	own := &part{hospital: h, Study: s}
	require.NoError(t, os.MkdirAll(own.dir(), 0o700))
	if s.Helps(h.Name(h.Self)) {
		own.StudyWork = p.work(i, "")
		return own
	}

	file := writePinnedTable(t, uint64(i))
	own.Sums, err = OpenSums(h.Home, file, file, p.Roster, s)
	require.NoError(t, err)
	if own.StudyWork = p.work(i, file); s.Kind() != study.Program {
		own.StudyWork, err = own.Sums.Limited(own.StudyWork)
		require.NoError(t, err)
	}
	return own
}

// work returns that of member i, whose file is empty if it has no patients.
func (p *pinnedStudy) work(i int, file string) StudyWork {
	t, s, thresholds := p.t, p.study, p.Roster.Thresholds()
	switch s.Kind() {
	case study.Task:
		return trainings(t, s, thresholds)[i]
	case study.Program:
		plan, err := s.ExternalPlan(thresholds)
		require.NoError(t, err)
		log, err := trainer.OpenLog(filepath.Join(t.TempDir(), "log"))
		require.NoError(t, err)
		program := trainer.New(t.Context(), plan, trainer.Config{Command: trainertest.Command(), Folder: t.TempDir(), Log: log,
			Hospital: fmt.Sprint("h", i+1), Number: i + 1, Helpers: protocol.NewSet(5), Logger: p.Options(i).Logger})
		t.Cleanup(program.Close)
		return External{program}
	}

	rows := table.Empty(s.Variables())
	if file != "" {
		m := &table.Mapping{File: file}
		m.Options.Tolerance = outcome.ToleranceOf(slices.Collect(maps.Values(s.Analysis)), outcome.Selection{})
		var err error
		rows, _, err = table.Open(t.Context(), m, s.Variables())
		require.NoError(t, err)
	}
	if !s.Samples() {
		noisy, err := s.Noisy(thresholds)
		require.NoError(t, err)
		return NoisyQuestions{Ask: noisy, Rows: rows, Hospitals: thresholds.Parties}
	}

	rows.Subjects, rows.Repeats = nil, true
	for row := range rows.Rows { // a quarter of the patients have two rows
		rows.Subjects = append(rows.Subjects, uint64(row*4/5))
	}
	network, err := s.WithSampling(s.Questions(), thresholds)
	require.NoError(t, err)
	return PrivateNetwork{Network: network.For(i+1, [32]byte{byte(i)}), Rows: rows, Helpers: []int{5}}
}

// writePinnedTable returns a file with gaps, a heap, a curve, and a ward that the dictionary does not list.
func writePinnedTable(t *testing.T, seed uint64) string {
	random := rand.New(rand.NewPCG(seed, 0))
	text := []byte("age,marker,ward,ill,stage,stay\n")
	for range 600 {
		age, marker, ward := 40+random.IntN(40), 1+random.IntN(40), random.IntN(3)
		risk := age - 60 + 2*max(marker-20, 20-marker) + 10*ward + random.IntN(40)
		cell := []string{"", "0", fmt.Sprint(marker)}[min(2, random.IntN(8))]
		text = fmt.Appendf(text, "%d,%s,%s,%s,%s,%d\n", age, cell, []string{"north", "south", "east"}[ward],
			[]string{"no", "yes"}[min(1, max(0, risk)/55)], []string{"early", "middle", "late"}[min(2, max(0, risk)/33)], 150-risk)
	}

	file := filepath.Join(t.TempDir(), "table.csv")
	require.NoError(t, os.WriteFile(file, text, 0o600))
	return file
}

func (p *pinnedStudy) run() (_ pins, state []byte) {
	t := p.t
	updates, states := sha256.New(), sha256.New()
	first := p.parts[0].driverConfig().Work
	floor := p.study.MinMembers(p.Roster.Thresholds())

	state, err := first.Start()
	require.NoError(t, err)
	for round := uint64(0); ; round++ {
		step, more, err := first.Next(state)
		require.NoError(t, err)
		if !more {
			break
		}

		included := protocol.AllOf(len(p.parts)).Parties()
		if round%3 == 2 && step.Smallest < len(included) {
			included = slices.Delete(included, 3, 4)
		}
		a := driver.Attempt{Round: round, State: state, Smallest: floor}
		if step.LastSet > 0 && round%2 == 0 {
			a.Surplus = len(included) - floor
		}

		sum := make(protocol.Vector, step.Length)
		for _, party := range included {
			update := p.send(p.parts[party-1], a)
			fmt.Fprintln(updates, update)
			for i, word := range update {
				sum[i] += word
			}
		}
		state, err = first.Apply(state, sum, included)
		require.NoError(t, err)
		states.Write(state)
	}
	return pins{updates: short(updates), states: short(states), charges: p.charges()}, state
}

// send returns a member's update, and calls its guard as the driver does.
func (p *pinnedStudy) send(member *part, a driver.Attempt) protocol.Vector {
	t, cfg := p.t, member.driverConfig()
	var err error
	a.Step, _, err = cfg.Work.Next(a.State)
	require.NoError(t, err)

	if cfg.Guard != nil && a.Round == 0 {
		require.NoError(t, cfg.Guard.Begin(a, false))
	}
	update, err := cfg.Work.Update(a)
	require.NoError(t, err)
	if cfg.Guard != nil && a.Step.Charged > 0 {
		require.NoError(t, cfg.Guard.Pay(a))
	}
	return update
}

func (p *pinnedStudy) charges() string {
	digest := sha256.New()
	for _, home := range p.Homes[:4] {
		events, err := record.Outline(home)
		require.NoError(p.t, err)
		for _, e := range events {
			fmt.Fprintln(digest, e.Charge, e.Step, math.Float64bits(e.Rho), e.Sums, e.Sampled)
		}
	}
	return short(digest)
}

// results covers the model of a default training, its scores, and the fits in the clear with which it is compared.
func (p *pinnedStudy) results(state []byte) string {
	if !p.study.Asks() || !p.study.Questions().IsAdaptive() {
		return ""
	}
	var known analysis.Known
	require.NoError(p.t, known.UnmarshalBinary(state))
	asked, own := NetworkInput(p.parts[0].StudyWork)
	_, other := NetworkInput(p.parts[1].StudyWork)

	answer := asked.Answer(known)[0]
	if answer.Refused != "" || !bytes.Contains(state, []byte("adaptive added")) {
		p.t.Fatalf("want a model with a nominated level, got the refusal %q", answer.Refused)
	}
	figures, err := json.Marshal([]any{answer.Network, answer.Glance, asked.EvaluatePooled(known, own, other)[0].Metrics,
		asked.EvaluateInTheClear(p.t.Context(), []*table.Table{own}, []*table.Table{other}).Metrics})
	require.NoError(p.t, err)

	digest := sha256.New()
	digest.Write(figures)
	return short(digest)
}

func short(digest hash.Hash) string { return fmt.Sprintf("%x", digest.Sum(nil)[:4]) }
