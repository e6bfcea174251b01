package trainer_test

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
	"consilium/protocol"
	"consilium/testnet/forks"
)

// This search draws scripts from the traits in testdata/scripts, and trains each at three or four hospitals, with a plain sum in place of
// the protocol. An oracle trains the same file on the pooled data with an ordinary loop, and compares what its last lines save.
//
// It cannot see mini-batches, dropout, tables, scalers, absences, privacy, 16-bit weights, GPUs or Lightning, and the refusal of one trait
// hides the fault of another. A refused script is trained all the same, to see whether it really differs. It is then
// changed as the refusal advises, and trained again. Every script reads a folder, so each remedy has to do without a table.
//
// A wrong result of a script is mended together with a trait in testdata/scripts/traits.py that finds it.

var onlyTraits = flag.String("traits", "", "traits, with commas, that a search plays in place of its own")

// failingVerdicts are those of judge in oracle.py that break the promise of consilium.fit.
var failingVerdicts = []string{"silent", "clipped", "traceback", "false alarm", "wrongly refused", "no remedy"}

// TestDrawnScripts requires that a script gives the pooled model, or is refused with the reason and a remedy that works, and that
// no equal one is refused.
func TestDrawnScripts(t *testing.T) {
	s := newScriptSearch(t)
	if *onlyTraits != "" {
		j := s.play(long.Seed(t), strings.Split(*onlyTraits, ","))
		t.Logf("%v\n%s\n%s", j, j.Script, j.said)
		return
	}

	counts := map[string]int{}
	for seed := range long.Seeds(t, 6, long.Size(6, 40, 300)) {
		for _, verdict := range s.follow(seed, nil) {
			counts[verdict]++
		}
	}

	t.Logf("PyTorch %s: %v", s.Torch, counts)
	if counts["equal"] <= counts["invalid"] {
		t.Errorf("the verdicts are %v, want far more equal scripts than invalid ones", counts)
	}
}

// TestEveryRemedyTrains follows the advice for each trait that can be refused, beside some that make most faults show.
func TestEveryRemedyTrains(t *testing.T) {
	long.SkipUnlessLong(t)
	s := newScriptSearch(t)
	if *onlyTraits != "" {
		s.Refusable = strings.Split(*onlyTraits, ",")
	}
	for _, trait := range s.Refusable {
		others := []string{"large first", "skewed", "in fours"}
		if slices.Contains([]string{"class weights", "ignore_index", "smoothed weights", "nll", "counted mask", "pixels"}, trait) {
			others = append(others, "penalty") // without a further term they are means
		}
		// A script is invalid from the start if this version of PyTorch cannot run it.
		if verdicts := s.follow(1, append(others, trait)); verdicts[0] != "invalid" && verdicts[len(verdicts)-1] != "equal" {
			t.Errorf("%s leads to %v, want an equal script in the end", trait, verdicts)
		}
	}
}

// TestClassesAreBalancedAsOnPooledData has skewed hospitals, whose own counts are far from those of all.
func TestClassesAreBalancedAsOnPooledData(t *testing.T) {
	s := newScriptSearch(t)
	for _, trait := range []string{"own counts", "own sampler", "drawn class"} {
		if verdicts := s.follow(1, []string{"skewed", trait}); !slices.Equal(verdicts, []string{"refused", "equal"}) {
			t.Errorf("%s leads to %v, want a refusal whose remedy gives the pooled model", trait, verdicts)
		}
	}
	if j := s.play(1, []string{"no events first", "pooled counts"}); j.Verdict != "refused" {
		t.Errorf("%v, want the refusal of a class that only two hospitals have\n%s", j, j.said)
	}
}

// TestScriptsThatWereWrong keeps the traits of each fixed bug in the gate, whatever its seeds draw.
func TestScriptsThatWereWrong(t *testing.T) {
	s := newScriptSearch(t)
	for _, c := range [][2]string{
		{"class weights,halved,singly", "refused"},
		{"ema copy", "refused"},
		{"ramp by scheduler", "refused"},
		{"ramp by counter", "refused"},
		{"first batch", "refused"},
		{"listed twice", "refused"},
		{"shifted,running mean first", "refused"},
		{"logged rate,steps", "equal"},
		{"weighted by rate,by group", "equal"},
		{"rate of zero,cosine,patience", "equal"},
		{"patient auc", "equal"},
		{"logits,patient auc,rising plateau", "equal"},
		{"squares,float64", "equal"},
		{"raw outcome", "equal"},
		{"lazy", "refused"},
		{"ema within", "refused"},
		{"batch norm,singly", "refused"},
		{"batch norm,kept statistics", "equal"},
		{"autocast in step", "equal"},
		{"autocast in forward", "equal"},
		{"open file", "equal"},
		{"dicts,best auc", "equal"},
	} {
		if j := s.play(1, strings.Split(c[0], ",")); j.Verdict != c[1] {
			t.Errorf("%v, want %s\n%s", j, c[1], j.said)
		}
	}

	// These bugs show with few seeds only.
	for _, c := range []struct {
		seed            uint64
		traits, verdict string
	}{
		{771213, "running mean,margin", "equal"},                       // the mean crosses the hinge between two passes of the check
		{552261, "skewed,one without labels,mask,singly", "refused"},   // the first example that the check reads has no label
		{338168, "new spectral_norm,in fours", "refused"},              // the power iteration has converged before the check
		{338002, "sparse,tight", "equal"},                              // the oracle has to clip a sparse gradient
		{115213, "by frequency,called twice,class weights", "refused"}, // the embedding's gradient is tiny beside the others
	} {
		if j := s.play(c.seed, strings.Split(c.traits, ",")); j.Verdict != c.verdict {
			t.Errorf("%v, want %s\n%s", j, c.verdict, j.said)
		}
	}
}

type scriptSearch struct {
	*testing.T
	Torch     string   // its version
	Limits    []string // the passages of the manual that excuse a trait
	Refusable []string // the traits that have a remedy

	requests *json.Encoder // to the oracle
	replies  *json.Decoder
	place    trainer.Place // whose launches are forks of one interpreter
}

func newScriptSearch(t *testing.T) *scriptSearch {
	long.SkipIfShort(t)
	python := long.Torch(t)
	t.Setenv("PYTHONPATH", "")
	t.Setenv("PYTHONDONTWRITEBYTECODE", "") // or each launch would compile the library
	t.Setenv("OMP_NUM_THREADS", "1")

	oracle := exec.Command(python, "-B", "testdata/scripts/oracle.py")
	oracle.Stderr = os.Stderr
	in, err := oracle.StdinPipe()
	require.NoError(t, err)
	out, err := oracle.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, oracle.Start())
	t.Cleanup(func() {
		in.Close()
		_ = oracle.Wait()
	})

	server := forks.Start(python, packScript("import torch, torch.nn.utils.prune, torch.utils.checkpoint, torch.profiler"), t.TempDir())
	t.Cleanup(server.Close)

	s := &scriptSearch{T: t, requests: json.NewEncoder(in), replies: json.NewDecoder(out)}
	s.place = trainer.Place{Command: append([]string{python}, server.Options()...), Library: t.TempDir()}
	require.NoError(t, s.replies.Decode(s))

	manual, err := os.ReadFile("../../docs/reference/fit.md")
	require.NoError(t, err)
	for _, limit := range s.Limits {
		if !strings.Contains(string(manual), limit) {
			t.Fatalf("a trait is excused by %q, which the manual does not say", limit)
		}
	}
	return s
}

func packScript(text string) *trainer.Bundle {
	return &trainer.Bundle{Run: []string{"train.py"}, Files: []trainer.File{{Name: "train.py", Text: text}}, Reads: &reads.Spec{Path: "data"}}
}

// judgement is a script with its verdict.
type judgement struct {
	Traits, Wards           []string
	Script, Verdict, Detail string
	Remedied                []string // the traits once the advice of a refusal has been followed

	said string // to its author
}

func (j judgement) String() string {
	return fmt.Sprintf("%s [%s] %s", j.Verdict, strings.Join(j.Traits, ","), j.Detail)
}

// follow plays a script, and after each refusal the one that its remedy makes. It reports a failure, and returns the verdicts.
func (s *scriptSearch) follow(seed uint64, traits []string) (verdicts []string) {
	for {
		j := s.play(seed, traits)
		s.Logf("seed %d: %v", seed, j)
		verdicts = append(verdicts, j.Verdict)
		if slices.Contains(failingVerdicts, j.Verdict) {
			least := s.shrink(seed, j)
			s.Errorf("CONSILIUM_SEED=%d with -traits '%s' is %v\n%s", seed, strings.Join(least.Traits, ","), least, least.said)
		}
		if j.Verdict != "refused" {
			return verdicts
		}
		traits = j.Remedied
	}
}

// play trains and judges the script of a seed, which has the drawn traits if traits is nil.
func (s *scriptSearch) play(seed uint64, traits []string) (j judgement) {
	r := &rehearsal{scriptSearch: s, folder: s.TempDir(), aucs: map[int]float64{}}
	defer os.RemoveAll(r.folder)
	ask := func(outcome map[string]any) {
		require.NoError(s, s.requests.Encode(map[string]any{"folder": r.folder, "seed": seed, "traits": traits, "outcome": outcome}))
		require.NoError(s, s.replies.Decode(&j))
	}
	ask(nil)

	var err error
	r.log, err = trainer.OpenLog(filepath.Join(r.folder, "log"))
	require.NoError(s, err)
	defer r.log.Close()

	result := filepath.Join(r.folder, j.Wards[0], "keep", "program-files", "result.pt")
	if err := r.run(packScript(j.Script), j.Wards); err != nil {
		fmt.Fprintln(r.log, err)
		result = ""
	}

	traits = j.Traits
	j.said = trainer.Last(r.log.Name(), 1000)
	ask(map[string]any{"said": j.said, "refusal": r.refusal, "result": result, "aucs": r.aucs, "votes": r.votes})
	return j
}

// shrink leaves out each trait without which the verdict stays.
func (s *scriptSearch) shrink(seed uint64, j judgement) judgement {
	for i := len(j.Traits) - 1; i >= 0; i-- {
		if fewer := s.play(seed, slices.Delete(slices.Clone(j.Traits), i, i+1)); fewer.Verdict == j.Verdict {
			j = fewer
		}
	}
	return j
}

// rehearsal does what a demo does with one script.
type rehearsal struct {
	*scriptSearch
	folder string
	log    *trainer.Log    // gets all that the author would read
	aucs   map[int]float64 // by round
	votes  int             // on the best model

	refusal string // of the known differences
}

func (r *rehearsal) config(ward string, number int, keep string) trainer.Config {
	cfg := trainer.Config{Place: r.place, Hospital: ward, Number: number, Keep: filepath.Join(r.folder, ward, keep)}
	cfg.Folder = filepath.Join(cfg.Keep, "program")
	cfg.DataFolder = filepath.Join(r.folder, ward, "data")
	cfg.Log = r.log
	cfg.Logger = slog.New(slog.NewTextHandler(r.log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	require.NoError(r, os.MkdirAll(cfg.Folder, 0o700))
	return cfg
}

func (r *rehearsal) run(b *trainer.Bundle, wards []string) error {
	start := trainer.Start{Study: "check", Parties: len(wards)}
	if err := trainer.Inspect(r.Context(), r.config(wards[0], 1, "check"), b, start); err != nil {
		return err
	}

	rule, _ := b.Loop.Rule(b.Metrics) // Inspect has checked it
	rule.InEpochs = rule.Patience > 0
	plan, err := trainer.NewPlan(trainer.Plan{Bundle: b, Rule: rule, Parties: len(wards), Smallest: 10})
	if err != nil {
		return err
	}

	var hospitals []*trainer.Trainer
	var trials []trainer.Config
	for i, ward := range wards {
		cfg := r.config(ward, i+1, "keep")
		cfg.Secrets = trainer.SecretsOf(r.T, "search")[i]
		hospitals = append(hospitals, trainer.New(r.Context(), plan, cfg))
		defer hospitals[i].Close()
		trials = append(trials, r.config(ward, i+1, "trial"))
	}
	final, err := trainToEnd(hospitals)
	if err != nil {
		return err
	}

	report, err := plan.Report(final)
	require.NoError(r, err)
	r.note(report)

	audited := *b
	require.NoError(r, trainer.Audit(r.Context(), &audited, start, trials...))
	for _, found := range audited.Findings[len(b.Findings):] {
		fmt.Fprintln(r.log, found)
	}
	if err := audited.Refusal(); err != nil {
		r.refusal = err.Error()
		fmt.Fprintln(r.log, err)
	}
	return hospitals[0].Conclude(final)
}

func (r *rehearsal) note(report curve.Report) {
	fmt.Fprintln(r.log, strings.Join(report.Warnings, "\n"))
	r.votes = report.Votes
	for _, point := range report.Points {
		if auc, has := point.Metrics["auc"]; has {
			r.aucs[point.Round] = auc
		}
	}
}

// trainToEnd returns the last state.
func trainToEnd(hospitals []*trainer.Trainer) ([]byte, error) {
	state, err := hospitals[0].Start()
	for err == nil {
		step, length, _ := hospitals[0].Next(state)
		if step == "" {
			break
		}

		updates := make([]protocol.Vector, len(hospitals))
		errs := make([]error, len(hospitals))
		var group sync.WaitGroup
		for i, h := range hospitals {
			group.Go(func() { updates[i], errs[i] = h.Update(state) })
		}
		group.Wait()
		if err := cmp.Or(errs...); err != nil {
			return nil, err
		}

		sum := make(protocol.Vector, length)
		for _, update := range updates {
			for i, x := range update {
				sum[i] += x
			}
		}
		state, err = hospitals[0].Apply(state, sum)
	}
	return state, err
}
