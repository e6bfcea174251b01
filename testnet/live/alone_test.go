package live

import (
	"crypto/sha256"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/optimiser"
	"consilium/node/policy"
	"consilium/node/study"
	"consilium/testnet/reference"
	"consilium/testnet/standing"
)

// watchedStudy prepares the comparison for the study of --model mlp.
func watchedStudy(t *testing.T, hospitals int, seed uint64) *ownCurves {
	t.Helper()
	return compareStudy(t, hospitals, seed, "", standing.WatchedNetwork())
}

// compareStudy founds synthetic hospitals without starting them, and prepares the comparison for a network in a study with some keys.
func compareStudy(t *testing.T, hospitals int, seed uint64, keys, network string) *ownCurves {
	t.Helper()
	dir := t.TempDir()
	tables, err := standing.InventSmallTables(dir, hospitals, seed)
	require.NoError(t, err)
	f, err := standing.Found(t.Context(), dir, "hospital-node", tables, 0, -1)
	require.NoError(t, err)
	members, err := f.Roster()
	require.NoError(t, err)

	file := filepath.Join(dir, "study.toml")
	text := keys + "name = \"watched\"\ndictionary = \"dictionary.toml\"\n[analysis]\nnetwork = \"" + network + "\"\n"
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	s, err := study.Read(file)
	require.NoError(t, err)

	var homes []string
	for _, m := range f.Members() {
		homes = append(homes, m.Home)
		key := sha256.Sum256(fmt.Append(nil, seed, m.Name)) // so that the seed repeats the test patients
		require.NoError(t, os.WriteFile(filepath.Join(m.Home, policy.SecretsFile), key[:], 0o600))
	}
	c, err := readHomes(t.Context(), members, homes, s, 1)
	require.NoError(t, err)
	return newOwnCurves(c)
}

// trainTogether adds up the hospitals' parts in the clear for so many rounds. isAway says who misses a round of training.
func trainTogether(t *testing.T, c *ownCurves, rounds int, isAway func(hospital, round int) bool) curve.Report {
	t.Helper()
	known := analysis.Known{}
	var absences []curve.Absence
	for c.question.Next(known) > 0 && c.question.TrainingRound(known) <= rounds {
		sum := make([]float64, c.question.Next(known))
		round := c.question.TrainingRound(known)
		voters := c.question.Voters(known)
		var present []int
		for i, rows := range c.tables {
			if voters != nil && !slices.Contains(voters, i+1) {
				continue
			}
			if isAway(i, round) {
				absences = append(absences, curve.Absence{Hospital: c.names[i], From: round, To: round})
				continue
			}
			present = append(present, i+1)
			for j, value := range c.question.Add(optimiser.CarryAt(known, i+1), rows) {
				sum[j] += value
			}
		}
		var err error
		known, err = c.question.TakeOver(known, sum, present)
		require.NoError(t, err)
	}

	report, _ := c.question.Trainings(known)[0].Report()
	report.Absences = absences
	return report
}

func nobody(int, int) bool { return false }

// The joint model of round 30 is compared with the best that each hospital ever reaches alone. That is within the first 50 rounds,
// which a long run confirms.
func TestJointModelOvertakesEachHospitalsOwn(t *testing.T) {
	long.SkipIfShort(t)

	rounds := 50
	if long.Run() {
		rounds = 400
	}

	for seed := uint64(1); seed <= 5; seed++ {
		c := watchedStudy(t, 4, seed)
		joint := curve.At(trainTogether(t, c, 31, nobody).Points, 30).Metrics[lossMetric]
		for c.rounds() <= rounds {
			c.advance()
		}
		for i, name := range c.names {
			if alone := c.best[i][rounds].overall(); !(joint > 0 && joint < alone) || math.IsInf(alone, 0) {
				t.Errorf("seed %d: the joint loss is %.3f, and that of %s alone %.3f", seed, joint, name, alone)
			}
		}
	}
}

func TestTheRulesLetTheWatchedNetworkLoseHospitals(t *testing.T) {
	long.SkipIfShort(t)

	for _, hospitals := range []int{3, 4, 7} {
		for seed := uint64(1); seed <= 4; seed++ {
			c := watchedStudy(t, hospitals, seed)
			known := reference.Standardise(c.question, c.tables...)
			if models, spare := c.question.Networks(reference.TakeSum(c.question, known, c.tables...)); models == nil || spare != hospitals-3 {
				t.Errorf("%d hospitals of seed %d train %d networks and can lose %d, want 1 and %d", hospitals, seed, len(models), spare, hospitals-3)
			}
		}
	}
}

func TestAllCurvesKeepTheTestPatientsOfAnAbsentHospital(t *testing.T) {
	c := watchedStudy(t, 4, 1)
	joint := trainTogether(t, c, 8, func(hospital, round int) bool { return hospital == 3 && round >= 4 && round <= 5 })
	for c.rounds() <= joint.Round() {
		c.advance()
		c.advanceJoint(joint)
	}
	all := joint.Points[2].Tested
	if joint.Points[3].Tested >= all {
		t.Fatalf("the nodes have tested all patients in spite of the absence: %+v", joint.Points)
	}

	joint.Points = c.jointCurve(joint)
	own := c.curves(joint)
	for _, p := range joint.Points[:8] {
		if at := curve.At(own[0].Points, p.Round); at.Tested != all || p.Tested != all {
			t.Errorf("round %d: north alone is tested on %d patients and the joint model on %d, want %d", p.Round, at.Tested, p.Tested, all)
		}
	}

	// The absence begins after the model of round 3 was trained, so it must not change that model's loss.
	want := trainTogether(t, c, 8, nobody).Points[3].Metrics[lossMetric]
	if got := joint.Points[3].Metrics[lossMetric]; !(math.Abs(got-want) < 1e-6) {
		t.Errorf("the joint loss of round 3 is %v, want %v", got, want)
	}
}

func TestTheJointCurveOfACarryingNetworkHasNoGap(t *testing.T) {
	const rounds = 30
	c := compareStudy(t, 4, 1, "carry = true\n", "nnet(disease ~ . - cp, hidden = 2)") // a level of cp is too rare
	joint := trainTogether(t, c, rounds, func(hospital, round int) bool { return hospital == 3 && round >= 5 })
	for c.rounds() <= joint.Round() {
		c.advance()
		c.advanceJoint(joint)
	}
	if joint.Votes == 0 {
		t.Fatal("the absence has led to no vote")
	}

	all := joint.Points[0].Tested
	for _, p := range c.jointCurve(joint)[:rounds] {
		if _, hasLoss := p.Metrics[lossMetric]; !hasLoss || p.Tested != all {
			t.Errorf("round %d has %v for %d patients, want a loss for %d", p.Round, p.Metrics, p.Tested, all)
		}
	}
}

func TestAHospitalAloneIsTrainedAsAtItsNode(t *testing.T) {
	c := compareStudy(t, 3, 1, "", "nnet(disease ~ ., hidden = 4, decay = 1, optimiser = 'carried-lbfgs')")
	want := c.question.Baseline().EvaluatePooled(c.question.TrainAlone(t.Context(), c.tables[0]), c.tables[0])[0].Metrics[lossMetric]

	least := math.Inf(1)
	for _, s := range c.starts[0] {
		for s.network.Next(s.state) > 0 {
			s.state = reference.TakeSum(s.network, s.state, c.tables[0])
		}
		least = min(least, s.network.EvaluatePooled(s.state, c.tables[0])[0].Metrics[lossMetric])
	}
	if len(c.starts[0]) != 3 || least != want {
		t.Errorf("the best of %d starts has the loss %v, want %v of 3", len(c.starts[0]), least, want)
	}
}
