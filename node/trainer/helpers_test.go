package trainer

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

// helperOf returns member 5 of a plan, which is a helper.
func helperOf(t *testing.T, p *Plan) *Trainer {
	return New(t.Context(), p, Config{Number: 5, Helpers: protocol.NewSet(5)})
}

func TestAHelperCompletesSumsAndIsNoHospital(t *testing.T) {
	plan, err := NewPlan(Plan{Bundle: oneWeight("loss"), Parties: 5, Helpers: 1, Rounds: 2, Smallest: 10, SmallestSet: 3})
	require.NoError(t, err)
	helper := helperOf(t, plan)
	f := &federation{t, plan, secretsOf(t, "study"), plan.initialState(make([]byte, 4))}

	// f sums hospitals 1 to 3 alone, which is the sum with a helper whose update is zero.
	evaluations := 0
	for step, length, _ := plan.Next(f.state); step != ""; step, length, _ = plan.Next(f.state) {
		v, err := helper.Update(f.state)
		if err != nil || !slices.Equal(v, make(protocol.Vector, length)) {
			t.Fatalf("the helper's update in step %s is %v (%v), want %d zeros", step, v, err, length)
		}
		if members, _ := helper.ContributorsAndHelpers(f.state); step == StepMeasure && slices.Equal(members, []protocol.Party{1, 2, 3, 5}) {
			evaluations++
		}

		f.sum(func(number int, _ []byte) *update {
			if number == 4 {
				return nil
			}
			return &update{examples: 20, testExamples: 20, metrics: []float64{0.5}, values: floats(1)}
		})
	}

	if r := observe(t, plan, f.state); evaluations != 3 || r.Hospitals != 3 || r.Metrics["loss"] != 0.5 {
		t.Errorf("the helper may complete %d evaluations, want 3; the result has %d hospitals and %v", evaluations, r.Hospitals, r.Metrics)
	}
}

func TestAResultIsJudgedWithAHelperAndADropout(t *testing.T) {
	byMeanOutput := oneWeight("loss")
	byMeanOutput.options.MeanOutput = 1
	byClass := oneWeight("auc_1", "auc_2", "auc_3")
	byClass.Scores = true
	byClass.options.ClassAUC = true

	for name, b := range map[string]*Bundle{"mean output": byMeanOutput, "class AUC": byClass} {
		plan, err := NewPlan(Plan{Bundle: b, Parties: 5, Helpers: 1, Rounds: 6, Smallest: 10, SmallestSet: 3})
		require.NoError(t, err)
		helper := helperOf(t, plan)
		f := &federation{t, plan, secretsOf(t, "study"), plan.initialState(make([]byte, 4))}

		for step, length, _ := plan.Next(f.state); step != ""; step, length, _ = plan.Next(f.state) {
			v, err := helper.Update(f.state)
			if err != nil || !slices.Equal(v, make(protocol.Vector, length)) {
				t.Fatalf("%s: the helper's update in step %s is %v (%v), want %d zeros", name, step, v, err, length)
			}

			s, _ := plan.decodeState(f.state)
			f.sum(func(number int, model []byte) *update {
				if number == 2 && (s.modelRound() == 2 || s.modelRound() == 3) {
					return nil
				}

				// The model's loss is half that of its mean output, and the scores of a class are higher for its own examples.
				u := &update{examples: 90, testExamples: 90, values: floats(float32At(model, 0) + 1), meanOutput: []float64{1}}
				u.metrics = slices.Repeat([]float64{0.5}, len(b.Metrics))
				for i := range 90 * b.outcomes() {
					label := float64(1 - min((i+i/90)%3, 1))
					u.labels = append(u.labels, label)
					u.scores = append(u.scores, 2*label+2*math.Sin(float64(i*number))-1)
				}
				return u
			})
		}
		wantFlaw(t, name, f.report(), "")
	}
}

func TestAHelperCannotReplaceAHospitalInAnExactSum(t *testing.T) {
	plan := &Plan{Parties: 6, Helpers: 2, SmallestSet: 3}
	for hospitals, want := range map[int]int{3: 2, 4: 2, 5: 0} {
		if got := plan.helpersFor(hospitals); got != want {
			t.Errorf("a sum over exactly %d hospitals takes %d helpers, want %d", hospitals, got, want)
		}
	}
}

func TestAHelperInAPrivateSumRaisesTheNextMinimumAndNothingElse(t *testing.T) {
	plan := privatePlan(t, func(p *Plan) {
		p.Parties = 5
		p.Helpers = 1
	})
	first := plan.initialState(make([]byte, 4*plan.Size()))
	s, err := plan.decodeState(first)
	require.NoError(t, err)
	_, blocks := plan.layout(s)

	sum, err := helperOf(t, plan).UpdatePrivately(first, [32]byte{}, 0)
	require.NoError(t, err)
	for number := 1; number <= 4; number++ {
		v, err := encodeBlocks(blocks, &update{hospital: number, examples: 10_000})
		require.NoError(t, err)
		sum = addWithNoise(t, plan, sum, v, [32]byte{0, byte(number)})
	}
	next, err := plan.Apply(first, sum)
	require.NoError(t, err)

	with, _ := plan.decodeState(next)
	without, _ := plan.decodeState(privateRound(t, plan, first, 0, 1, 2, 3, 4))
	_, members, _ := plan.PrivateStep(next)
	if members != 5 || with.sectionInt(sectionHospitals) != 4 || !bytes.Equal(with.head, without.head) {
		t.Errorf("the sum has %d members, %d hospitals and %d examples, want 5, 4 and %d", members, with.sectionInt(sectionHospitals),
			with.examples(), without.examples())
	}
}

func TestProgramsNumberOnlyHospitalsWithPatients(t *testing.T) {
	for number, want := range map[int]int{2: 1, 3: 2, 5: 3} {
		if got := (Config{Number: number, Helpers: protocol.NewSet(1, 4)}).programNumber(); got != want {
			t.Errorf("member %d is hospital %d, want %d", number, got, want)
		}
	}
}
