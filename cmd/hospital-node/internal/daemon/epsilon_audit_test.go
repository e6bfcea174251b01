package daemon

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/privacy"
	"consilium/model/table"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/node/tables"
	"consilium/protocol"
)

// This file audits ε from outside, as the first member could if it knew every patient but one, the canary. It computes each opened sum
// with and without the canary, and measures the noise that is left once it has subtracted its own. A mechanism is ρ-zCDP if the canary's
// shift of all sums, in units of that noise, is at most √(2ρ). The canary is added to the file, so the shift includes whatever its cells
// do to the reading of other patients.

const (
	auditedInputs   = 5
	auditedPatients = 150 // at each hospital
	canaryAt        = 1   // the index of its hospital, whose last rows it has
	canaryRows      = 20
	canaryWard      = "aviary"
	auditedSurvival = "Surv(days, ill)"
)

// epsilonAudit has the totals of some trainings.
type epsilonAudit struct {
	outcome   string
	trainings int
	shift     float64 // squared, over the number of hospitals whose noise hides it
	noise     float64 // squared
	draws     float64 // of single hospitals in that noise
}

// ratio returns the shift of one training, as a multiple of what ε = 3 allows.
func (a epsilonAudit) ratio() float64 {
	return math.Sqrt(a.shift / float64(a.trainings) / (a.noise / a.draws) / (2 * privacy.Rho(3, 1e-5)))
}

// auditedRound is what a member sees of one sum.
type auditedRound struct {
	*rounds.RoundReport
	state []byte // before it
}

func TestNoOutlandishPatientShiftsTheOpenedSumsByMoreThanEpsilonAllows(t *testing.T) {
	trainings := 2
	if long.Run() {
		trainings = 20
	}
	t.Run("classes", func(t *testing.T) { auditEpsilon(t, "ill", trainings) })
	t.Run("survival", func(t *testing.T) {
		long.SkipIfShort(t)
		auditEpsilon(t, auditedSurvival, trainings)
	})
}

func auditEpsilon(t *testing.T, outcome string, trainings int) {
	a := epsilonAudit{outcome: outcome}
	for i := range trainings {
		simulate(t, 4, func(t *testing.T, f *federation) { a.train(f, uint64(i)) })
	}

	// The lower bound shows that the canary comes near the sensitivity, so that the audit would notice too little noise.
	t.Logf("the shift is %.3f of the allowed one, over %d trainings", a.ratio(), a.trainings)
	if !(a.ratio() > 0.85 && a.ratio() <= 1.1) {
		t.Errorf("the canary shifts the sums by %.2f of what epsilon allows, want 0.85 to 1.1", a.ratio())
	}
}

// train adds a training to the audit. If the seed is odd, the last hospital leaves it: with seed 1 before the count, so that it misses
// each kind of sum, and with higher ones later.
func (a *epsilonAudit) train(f *federation, seed uint64) {
	hasTimes := a.outcome == auditedSurvival
	call := "nnet(" + a.outcome + " ~ ., adaptive = TRUE, revision = 6)"
	if !hasTimes && (seed+1)/2%2 == 1 {
		call = strings.TrimSuffix(call, ")") + ", hidden = 8)"
	}
	neighbour := f.addAuditedTables(seed, hasTimes)

	var mu sync.Mutex
	configs := map[*member]rounds.Config{}
	states := map[uint64][]byte{}
	var reports []*rounds.RoundReport
	leaves := make(chan struct{})
	f.onStudy = func(m *member, _ string, cfg *rounds.Config) {
		mu.Lock()
		defer mu.Unlock()
		configs[m] = *cfg

		switch {
		case m == f.members[0]:
			reached := cfg.Reached
			cfg.Reached = func(r rounds.Reached) {
				states[r.Round] = r.State
				reached(r)
			}
			observe(cfg, func(r *rounds.RoundReport) { reports = append(reports, r) })
		case m == f.members[3] && seed%2 == 1:
			cfg.Hooks.BeforeRound = func(ctx context.Context, round uint64) error {
				if round == seed-1 {
					close(leaves)
					<-ctx.Done()
				}
				return ctx.Err()
			}
		}
	}

	f.agree(f.members, "audited", fmt.Sprintf("wait = '1m'\ndictionary = 'dictionary.toml'\n[analysis]\nQ = %q\n[privacy]\nepsilon = 3\n", call))
	if seed%2 == 1 {
		<-leaves
		f.members[3].stop()
	}
	f.each(f.members[:3], (*member).hasResult, "audited")
	f.members[0].stop()

	if len(reports) < 32 || len(reports[len(reports)-1].Included) != 4-int(seed%2) {
		f.t.Fatalf("training %d has %d sums, or the wrong hospitals in its last", seed, len(reports))
	}
	without, report, err := job.Read(f.t.Context(), &table.Mapping{File: neighbour}, configs[f.members[canaryAt]].Study)
	require.NoError(f.t, err)
	require.NoError(f.t, report.Err())

	a.trainings++
	for _, r := range reports {
		a.add(f, configs, without, auditedRound{r, states[r.Round]})
	}
}

// addAuditedTables gives the hospitals patients whose outcome follows two inputs. The canary lies beyond every cutoff, and has the
// outcome that the model least expects. It has many rows under a header that says nothing, and a decimal point where the others have
// one between thousands. With times, it outlives all others. The result is the file of its hospital without it.
func (f *federation) addAuditedTables(seed uint64, hasTimes bool) (neighbour string) {
	f.dictionary = "[variable]\nill = { label = 'ill', levels = ['false', 'true'] }\n"
	f.dictionary += "ward = { label = 'ward', levels = ['east', 'west'] }\n"
	head := "who;age;ward;"
	for j := range auditedInputs {
		f.dictionary += fmt.Sprintf("x%d = { label = 'input %[1]d', range = [-4294967296, 4294967296] }\n", j)
		head += fmt.Sprintf("x%d;", j)
	}

	days := func(any) string { return "" }
	if hasTimes {
		f.dictionary += "days = { label = 'days', range = [-4294967296, 4294967296] }\n"
		days = func(cell any) string { return fmt.Sprint(cell, ";") }
	}

	write := func(text string) (file string) {
		file = filepath.Join(f.t.TempDir(), "table.csv")
		require.NoError(f.t, os.WriteFile(file, []byte(text), 0o600))
		return file
	}

	random := rand.New(rand.NewPCG(seed, 0))
	for i, m := range f.members {
		text := head + days("days") + "ill\n"
		for patient := range auditedPatients {
			text += fmt.Sprintf("k%d;%d;%s;", patient, 20+patient*37%70, []string{"east", "west", "north"}[min(i+1, 2*(patient%4))%3])
			score := 1.8 * random.NormFloat64()
			for j := range auditedInputs {
				x := random.NormFloat64()
				if j == 0 {
					text += fmt.Sprintf("%.3f;", 5+0.8*x)
				} else {
					text += strings.Replace(fmt.Sprintf("%.2f;", 50+10*x), ".", ",", 1)
				}
				if j < 2 {
					score += x
				}
			}
			text += days(int(400/(1+math.Exp(score)))) + fmt.Sprintln(score > 0)
		}
		if i == canaryAt {
			neighbour = write(text)
			inputs := "canary;60;" + canaryWard + ";123456789.5;" + strings.Repeat("123456789,5;", auditedInputs-1)
			text += strings.Repeat(inputs+days(123456789)+"false\n", canaryRows)
		}

		_, err := tables.Add(f.t.Context(), m.dir, write(text))
		require.NoError(f.t, err)
	}
	return neighbour
}

// add measures one opened sum. neighbour is the table of the canary's hospital without it.
func (a *epsilonAudit) add(f *federation, configs map[*member]rounds.Config, neighbour *table.Table, r auditedRound) {
	var known analysis.Known
	require.NoError(f.t, known.UnmarshalBinary(r.state))
	workOf := func(i int) rounds.PrivateNetwork { return configs[f.members[i]].StudyWork.(rounds.PrivateNetwork) }
	exactly := func(w rounds.PrivateNetwork, surplus int) []int64 {
		return w.Network.Add(known, w.Rows, [32]byte{}, surplus)
	}

	// The nominations have no noise to measure. TestNominationsCostNoMoreThanTheirShare audits their threshold.
	if sum, _ := workOf(0).Network.NextSum(known); sum.HasOwnNoise {
		var slots []byte
		for _, word := range r.Sum[1:] {
			slots = binary.BigEndian.AppendUint32(slots, uint32(word))
		}
		if !bytes.Contains(slots, []byte("north")) || bytes.Contains(slots, []byte(canaryWard)) {
			f.t.Errorf("the nominations are %q, want the common ward and not the canary's", bytes.ReplaceAll(slots, []byte{0}, nil))
		}
		return
	}

	// The first word of a sum has no patients in it, and shows for how many hospitals they have sized the noise.
	surplus := 0
	distance := func(surplus int) float64 {
		return math.Abs(float64(r.Sum[0] - int64(len(r.Included))*exactly(workOf(0), surplus)[0]))
	}
	if distance(1) < distance(0) {
		surplus = 1
	}

	step, _, err := workOf(0).Next(r.state)
	require.NoError(f.t, err)
	own := configs[f.members[0]]
	attacker := rounds.Contributor{StudyWork: workOf(0), Study: own.Study.Hash(), Key: f.network.Identities[0], Sums: own.Sums}
	subtracted, err := attacker.Update(step.Attempt(r.Round, r.state, surplus))
	require.NoError(f.t, err)
	for _, party := range protocol.NewSet(r.Included...).Minus(protocol.NewSet(1)).Parties() {
		for j, word := range exactly(workOf(int(party)-1), surplus) {
			subtracted[j] += word
		}
	}

	without := workOf(canaryAt)
	without.Rows = neighbour
	among, others := exactly(workOf(canaryAt), surplus), exactly(without, surplus)
	hiding := float64(len(r.Included) - 1)
	for j := range r.Sum {
		shift, noise := float64(among[j]-others[j]), float64(r.Sum[j]-subtracted[j])
		a.shift += shift * shift / hiding
		a.noise += noise * noise
		a.draws += hiding
	}
}
