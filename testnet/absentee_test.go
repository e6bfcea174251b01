package testnet

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/base/words"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/analysis"
	"consilium/node/rounds"
	"consilium/node/trainer/trainertest"
	"consilium/protocol"
	"consilium/testnet/sweep"
)

// This file measures what one member reads of an absent hospital's update, from the sums alone.
// docs/design/leaks.md has the figures.

const absentee = protocol.Party(2)

// The remedies, as keys of a study.
const (
	waitsForAll = "smallest_set = 4\n"
	isPrivate   = "privacy.epsilon = 3\n"
)

// The absentee leaves in about the 20th training round.
const (
	firstMissed  = 20
	absenteeStep = 5 * time.Second
	briefAbsence = absenteeStep
	longAbsence  = 12 * absenteeStep
	meanWindow   = 10 // rounds of the long absence over which a reader averages
)

// trainingKind is a training among four hospitals.
type trainingKind struct {
	keys      string // of the study
	program   string // the command, which may run train.py
	script    string // train.py
	ownTables bool   // it trains on tablesWithAReferralCentre, and not on a task's patients
	// gradient extracts the gradient, or the change of the weights, from an update or a sum.
	gradient func(protocol.Vector) []float64
	// isShare says that hospitals divide their update by the examples of the previous round, which are the first word of its sum.
	isShare bool
}

// with returns the training with further keys.
func (k trainingKind) with(keys string) trainingKind {
	k.keys += keys
	return k
}

// wordsAt returns a function that extracts count words. A negative offset counts from the end.
func wordsAt(offset, count int) func(protocol.Vector) []float64 {
	return func(v protocol.Vector) []float64 {
		from := (offset + len(v)) % len(v)
		return convert(v[from:from+count], func(word int64) float64 { return float64(word) })
	}
}

// manifest writes the training's files, and returns the manifest's path.
func (k trainingKind) manifest(t *testing.T, absence time.Duration) string {
	text := fmt.Sprintf("step = '%v'\n", absenteeStep)
	if k.program != "" {
		text += fmt.Sprintf("program = %q\n", k.program)
	}
	text += "[study]\n" + k.keys

	leaves := firstMissed*absenteeStep - absenteeStep/2
	files := map[string]string{"train.py": k.script, "trace.csv": fmt.Sprintf("from,to\n%v,%v\n", leaves, leaves+absence)}

	for i, rows := range tablesWithAReferralCentre(t) {
		name := fmt.Sprint("h", i+1)
		text += fmt.Sprintf("[[hospital]]\nname = %q\n", name)
		if k.ownTables {
			files[name+".csv"] = rows
			text += fmt.Sprintf("data = '%s.csv'\n", name)
		}
		if protocol.Party(i+1) == absentee {
			text += "trace = 'trace.csv'\n"
		}
	}
	return write(t, text, files)
}

// tablesWithAReferralCentre divides 2,000 invented patients among four hospitals. The absentee gets most of the readmitted ones.
func tablesWithAReferralCentre(t *testing.T) (tables [4]string) {
	text, err := os.ReadFile("../examples/dropouts/patients.csv")
	require.NoError(t, err)
	lines := slices.Collect(strings.Lines(string(text)))

	for i := range tables {
		tables[i] = lines[0]
	}
	for i, line := range lines[1:] {
		hospital := i % 4
		if strings.HasSuffix(line, ",yes\n") && i%3 > 0 {
			hospital = int(absentee) - 1
		}
		tables[hospital] += line
	}
	return tables
}

// openedSum is a training round as every member sees it.
type openedSum struct {
	state    []byte
	sum      protocol.Vector
	included []protocol.Party
}

// transcript records the sums of a run.
type transcript struct {
	sweep.Learner
	kind     trainingKind
	training []openedSum
	smallest int // set of any sum, including those of metrics and votes
	missed   int // the index in training of the first sum without the absentee, or of the one that has waited for it
}

type recordingWork struct {
	rounds.StudyWork
	record *transcript
}

func (r *transcript) Work(p protocol.Party) rounds.StudyWork {
	if p == 0 {
		return recordingWork{r.Learner.Work(0), r}
	}
	return r.Learner.Work(p)
}

func (w recordingWork) Apply(state []byte, sum protocol.Vector, included []protocol.Party) ([]byte, error) {
	if sum != nil {
		w.record.smallest = min(w.record.smallest, len(included))
	}
	if step, _, _ := w.Next(state); step.Name == model.StepTrain {
		w.record.training = append(w.record.training, openedSum{state, slices.Clone(sum), included})
	}
	return w.StudyWork.Apply(state, sum, included)
}

// sweepRunner is sweep.Simulate or sweep.RunNodes.
type sweepRunner func(context.Context, *sweep.Federation) (*sweep.Run, error)

// record runs the training with one absence.
func (k trainingKind) record(t *testing.T, run sweepRunner, absence time.Duration) *transcript {
	t.Helper()
	m, file, err := decodeManifest(k.manifest(t, absence))
	require.NoError(t, err)
	e := newExperiment(t.Context(), m, newTiming(m, file), SweepOptions{Mode: Sim})
	t.Cleanup(e.close)
	require.NoError(t, e.plan(sweep.Choice{}))

	f, err := e.Open(t.Context(), 0, 1)
	require.NoError(t, err)
	t.Cleanup(f.Learner.Close)
	r := &transcript{Learner: f.Learner, kind: k, smallest: len(f.Hospitals)}
	f.Learner = r

	result, err := run(t.Context(), f)
	require.NoError(t, err)
	if !result.Finished {
		t.Fatalf("the training has not finished: %s", result.Why)
	}

	r.missed = slices.IndexFunc(r.training, func(s openedSum) bool { return !slices.Contains(s.included, absentee) })
	if r.missed < 0 {
		r.missed = firstMissed - 1
	}
	return r
}

// scaled returns the gradient in a vector of training round i, in units that all rounds share.
func (r *transcript) scaled(v protocol.Vector, i int) []float64 {
	gradient := r.kind.gradient(v)
	if r.kind.isShare {
		floats.Scale(float64(r.training[i-1].sum[0]), gradient)
	}
	return gradient
}

func (r *transcript) sum(i int) []float64 { return r.scaled(r.training[i].sum, i) }

// secret returns the absentee's update in training round i, without noise.
func (r *transcript) secret(t *testing.T, i int) []float64 {
	update, err := r.Learner.Work(absentee).Update(r.training[i].state, rounds.Draw{Seed: [32]byte{byte(i)}})
	require.NoError(t, err)
	return r.scaled(update, i)
}

// relativeError is 1 for a reader who guesses zero.
func relativeError(estimate, truth []float64) float64 {
	return floats.Distance(estimate, truth, 2) / floats.Norm(truth, 2)
}

// errorOfOneRound returns the error about the first missed update of a reader who extends the parabola through the three sums before it,
// and subtracts the sum without the absentee.
func (r *transcript) errorOfOneRound(t *testing.T) float64 {
	estimate := r.sum(r.missed - 3)
	floats.AddScaled(estimate, -3, r.sum(r.missed-2))
	floats.AddScaled(estimate, 3, r.sum(r.missed-1))
	floats.Sub(estimate, r.sum(r.missed))
	return relativeError(estimate, r.secret(t, r.missed))
}

// errorOfTheMean returns the error of a reader who averages random batches and noise away. It subtracts the mean of the first sums without
// the absentee from the mean of as many sums before them, to estimate the absentee's mean update in all these rounds.
func (r *transcript) errorOfTheMean(t *testing.T) float64 {
	estimate := make([]float64, len(r.sum(r.missed)))
	truth := slices.Clone(estimate)
	for i := range meanWindow {
		before := r.missed - 1 - i
		during := r.missed + i
		floats.Add(estimate, r.sum(before))
		floats.Sub(estimate, r.sum(during))
		floats.AddScaled(truth, 0.5, r.secret(t, before))
		floats.AddScaled(truth, 0.5, r.secret(t, during))
	}
	return relativeError(estimate, truth)
}

// expectError fails unless a reader's error lies between two limits.
func expectError(t *testing.T, reader string, got, least, most float64) {
	t.Helper()
	t.Logf("%s: error %.3g %%", reader, 100*got)
	if !(least <= got && got <= most) {
		t.Errorf("%s: the relative error is %.3g, want from %g to %g", reader, got, least, most)
	}
}

// expectRead checks that one absence reveals the update within a relative error.
func (k trainingKind) expectRead(t *testing.T, name string, most float64) {
	t.Helper()
	expectError(t, name, k.record(t, sweep.Simulate, briefAbsence).errorOfOneRound(t), 0, most)
}

// expectHiddenByNoise checks that one absence reveals less than guessing zero does. Noise protects patients and not hospitals, so the mean
// over many rounds may still show the direction of a whole hospital's update.
func (k trainingKind) expectHiddenByNoise(t *testing.T, name string) {
	t.Helper()
	r := k.with(isPrivate).record(t, sweep.Simulate, longAbsence)
	if r.smallest == 4 {
		t.Errorf("%s: no sum lacks the absentee", name)
	}
	expectError(t, name+", private", r.errorOfOneRound(t), 1, math.Inf(1))
	expectError(t, name+", private, the mean", r.errorOfTheMean(t), 0.6, math.Inf(1))
}

// expectAwaited checks that no sum of any kind lacks the absentee, and returns the run.
func (k trainingKind) expectAwaited(t *testing.T, name string, run sweepRunner) *transcript {
	t.Helper()
	r := k.with(waitsForAll).record(t, run, longAbsence)
	if r.smallest != 4 || len(r.training) < firstMissed {
		t.Errorf("%s: %d rounds have trained, and a sum covers %d hospitals, want all", name, len(r.training), r.smallest)
	}
	return r
}

// expectHiddenByWaiting checks that the reader's estimate is then no better than zero, up to the error of its extrapolation.
func (k trainingKind) expectHiddenByWaiting(t *testing.T, name string) {
	t.Helper()
	expectError(t, name+", waiting", k.expectAwaited(t, name, sweep.Simulate).errorOfOneRound(t), 0.9, math.Inf(1))
}

// networkWeights is the size of the networks below, which have six inputs and eight hidden units.
const networkWeights = 65

var (
	absenteeTask = trainingKind{
		keys:     "task = 'synthetic'\nrounds = 30\n",
		gradient: func(v protocol.Vector) []float64 { return wordsAt(1, len(v)-1)(v) }, // after the number of patients
	}
	absenteeNetwork = trainingKind{
		keys:      "analysis.q = 'nnet(readmitted ~ age + bmi + hba1c + sodium + egfr + ejection, hidden = 8, rounds = 30)'\n",
		ownTables: true,
		gradient:  func(v protocol.Vector) []float64 { return analysis.Decode(v)[2:][:networkWeights] }, // after hospitals and rows
	}
)

func TestOneMemberReadsAnAbsenteesUpdate(t *testing.T) {
	long.SkipIfShort(t)

	absenteeTask.expectRead(t, "a task", 0.002)
	absenteeNetwork.with("carry = false\n").expectRead(t, "nnet", 0.002)
	absenteeNetwork.expectRead(t, "nnet with carried gradients", 0.02)
}

func TestBothRemediesStopTheReaderOfAnAbsentee(t *testing.T) {
	long.SkipIfShort(t)

	absenteeTask.expectHiddenByWaiting(t, "a task")
	absenteeTask.with("trainer = 'fedsgd'\n").expectHiddenByNoise(t, "a task")

	absenteeNetwork.expectHiddenByWaiting(t, "nnet")
	private := absenteeNetwork
	private.gradient = wordsAt(-networkWeights, networkWeights)
	private.expectHiddenByNoise(t, "nnet")
}

func TestNodesThatWaitForAllSumNoSmallerSet(t *testing.T) {
	long.SkipIfShort(t)

	program := trainingKind{
		program: strings.Join(convert(trainertest.Command(), words.Shell), " "),
		keys:    "task = 'synthetic'\nrounds = 22\nbest = 'loss'\n",
	}
	schemes := []string{protocol.SchemeShamir}
	if long.Run() {
		schemes = append(schemes, protocol.SchemeMasked, protocol.SchemePaillier)
	}

	takes := long.Some(t, 3)
	for _, scheme := range schemes {
		for _, c := range []struct {
			name string
			kind trainingKind
		}{{"a task", absenteeTask}, {"nnet", absenteeNetwork}, {"a private nnet", absenteeNetwork.with(isPrivate)}, {"a program", program}} {
			if takes() {
				c.kind.with(fmt.Sprintf("scheme = %q\n", scheme)).expectAwaited(t, c.name+" under "+scheme, sweep.RunNodes)
			}
		}
	}
}

const (
	fitScript = `import consilium
from torch import nn

model = nn.Sequential(nn.Linear(6, 8), nn.Tanh(), nn.Linear(8, 1))
consilium.fit(model, inputs=["age", "bmi", "hba1c", "sodium", "egfr", "ejection"], outcome="readmitted", standardise=True)
`
	fedAvgScript = `import consilium, torch
from torch import nn

model = nn.Linear(2, 1)
rows, _ = consilium.patients()
x = torch.tensor([[row["age"] / 10 - 7, row["egfr"] / 20 - 3.5] for row in rows])
y = torch.tensor([[float(row["readmitted"])] for row in rows])

def train(model, task):
    sgd = torch.optim.SGD(model.parameters(), 0.5)
    for _ in range(5):
        sgd.zero_grad()
        nn.BCEWithLogitsLoss()(model(x), y).backward()
        sgd.step()
    return len(x)

consilium.run(model, train)
`
)

func TestWhatOneMemberReadsOfAnAbsentProgram(t *testing.T) {
	long.SkipUnlessLong(t)

	python := long.Torch(t)

	// The offsets pass over the counts that precede the weights in a program's sums.
	program := trainingKind{program: words.Shell(python) + " train.py", keys: "rounds = 30\n", ownTables: true}
	fedAvg := program
	fedAvg.script = fedAvgScript
	fedAvg.gradient = wordsAt(2, 3)
	fedAvg.isShare = true
	fedAvg.expectRead(t, "FedAvg", 0.002)
	fedAvg.expectHiddenByWaiting(t, "FedAvg")

	// Random batches hide the update of a single round, but not the mean.
	batches := program.with("program.batch = 64\n")
	batches.script = fitScript
	batches.gradient = wordsAt(6, networkWeights)
	batches.isShare = true
	r := batches.record(t, sweep.Simulate, longAbsence)
	expectError(t, "fit", r.errorOfOneRound(t), 1, math.Inf(1))
	withAbsence := r.errorOfTheMean(t)
	expectError(t, "fit, the mean", withAbsence, 0, 0.5)

	// With nobody away the reader still sees the trend of all hospitals. How near that is to the absentee's depends on the patients held out.
	waiting := batches.expectAwaited(t, "fit", sweep.Simulate)
	expectError(t, "fit, waiting, the mean", waiting.errorOfTheMean(t), 1.5*withAbsence, math.Inf(1))

	private := program
	private.script = fitScript
	private.gradient = wordsAt(4, networkWeights)
	private.expectHiddenByNoise(t, "fit")
}

func TestARehearsedNetworkWaitsForAll(t *testing.T) {
	guide := filepath.Dir(guideTable(t))
	dictionary, err := os.ReadFile(filepath.Join(guide, "dictionary.toml"))
	require.NoError(t, err)
	tables, err := filepath.Glob(filepath.Join(guide, "*.csv"))
	require.NoError(t, err)

	text := "name = 'pilot'\ndictionary = 'dictionary.toml'\n" + waitsForAll + absenteeNetwork.keys
	file := write(t, text, map[string]string{"dictionary.toml": string(dictionary)})
	m, settings := askingFile(t, file, tables...)
	q := prepared(t, m, settings)
	if q.study.SmallestSet != 4 {
		t.Errorf("the rehearsal has the smallest set %d, want the study's 4", q.study.SmallestSet)
	}
}
