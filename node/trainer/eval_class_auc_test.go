package trainer

import (
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/model/privacy"
	"consilium/model/ranking"
)

func TestAnAUCForEachClassIsRecordedAndRefusedWithPrivacy(t *testing.T) {
	s, err := packTorch(t, `
import consilium, torch
data = torch.utils.data.TensorDataset(torch.linspace(-1, 1, 60)[:, None], torch.arange(60) // 20)
consilium.fit(torch.nn.Linear(1, 3), data, test=data, class_auc=True)
`, Config{})
	require.NoError(t, err)

	b := s.plan.Bundle
	if b.outcomes() != 3 || b.Classes != 0 || !strings.Contains(string(b.Encode()), "\nclass_auc = true\n") {
		t.Errorf("want three outcomes, no matrix and the key class_auc in\n%s", b.Encode())
	}
	_, err = NewPlan(Plan{Bundle: b, Parties: 4, Privacy: &privacy.Settings{}})
	if err == nil || !strings.Contains(err.Error(), "class_auc=True") {
		t.Errorf("got %v, want a refusal of class_auc=True", err)
	}
}

func TestTheAUCsOfClassesAreNamed(t *testing.T) {
	b := oneWeight("auc_1", "auc_2", "auc_3")
	b.Scores = true
	b.Outcome = "discharge"
	b.options.ClassAUC = true
	f := newFederation(t, Settings{}, b)
	f.plan.coding = &coding{levels: map[string][]string{"discharge": {"home", "nursing", "rehab"}}}

	if text := strings.Join(f.report().Warnings, " "); !strings.Contains(text, "1 to 3 are the classes home, nursing and rehab") {
		t.Errorf("the classes are not named in %q", text)
	}
}

// This is why a program with class_auc=True sums no confusion matrix. The highest group of a class's scores can be just those examples
// that are predicted as that class. Its size is then the total of a column, which complementary suppression does not protect.
func TestTheGroupsOfAClassWouldGiveAwayASuppressedCell(t *testing.T) {
	cells := [5][9]int{ // by hospital, label and predicted class
		1: {30, 5, 5, 5, 30, 5, 1, 5, 30},
		2: {30, 5, 5, 5, 30, 5, 0, 5, 30},
		3: {30, 5, 5, 5, 30, 5, 0, 5, 30},
		4: {30, 5, 5, 5, 30, 5, 0, 5, 30},
	}

	b := oneWeight("loss")
	b.Classes = 3
	matrix := newFederation(t, Settings{}, b)
	matrix.step(func(_ string, number int, model []byte) *update { return classified(model, 1, cells[number]) })
	counts := matrix.report().Confusion.Counts
	if counts[0][0] == nil || counts[1][0] == nil || counts[2][0] != nil {
		t.Fatalf("the matrix is %v, want only the last cell of the first column suppressed", counts)
	}

	// The model gives the predicted class a probability of 0.8, and the others 0.1.
	b = oneWeight("auc")
	b.Scores = true
	first := newFederation(t, Settings{}, b)
	first.step(func(_ string, number int, model []byte) *update {
		u := classified(model, math.NaN(), cells[number])
		for i := range u.scores {
			u.scores[i] = map[bool]float64{true: math.Log(0.8 / 0.2), false: math.Log(0.1 / 0.9)}[u.scores[i] == 0]
			u.labels[i] = map[bool]float64{true: 1}[u.labels[i] == 0]
		}
		return u
	})

	s, err := first.plan.decodeState(first.state)
	require.NoError(t, err)
	groups := ranking.Groups(s.sectionFloats(sectionGroups))
	column := int(groups[len(groups)-1].Patients)
	if got := column - *counts[0][0] - *counts[1][0]; got != 1 {
		t.Errorf("the groups %v give %d for the suppressed cell, want its one patient", groups, got)
	}
}

func TestAWithheldAUCHasItsTrueReason(t *testing.T) {
	const unlabelled = "too few hospitals have ten test examples with a known label"

	for name, c := range map[string]struct {
		label        func(hospital, outcome, example int) int
		isUnlabelled bool
	}{
		"each lacks another outcome": {func(hospital, outcome, example int) int {
			if hospital%2 == outcome {
				return -1
			}
			return example % 2
		}, true},
		"both outcomes are rare": {func(_, _, example int) int { return 1 - min(example, 1) }, false},
	} {
		b := oneWeight("auc_1", "auc_2")
		b.Scores = true
		f := newFederation(t, Settings{}, b)
		f.plan.Rounds = 2

		keep := t.TempDir()
		witness := New(t.Context(), f.plan, Config{Keep: keep})
		for f.report().End == curve.Running {
			before := f.state
			f.sum(func(number int, model []byte) *update {
				u := &update{examples: 100, values: model, scores: make([]float64, 120)}
				for i := range u.scores {
					u.labels = append(u.labels, float64(c.label(number, i/60, i%60)))
				}
				return u
			})
			witness.noteUnlabelled(before, f.state)
		}

		r := f.report()
		require.NoError(t, r.AddRemarks(keep, "north"))
		text := strings.Join(r.Warnings, " ")
		if strings.Contains(text, unlabelled) != c.isUnlabelled || slices.Contains(r.Warnings, curve.WithheldAUC) == c.isUnlabelled {
			t.Errorf("%s: %s", name, text)
		}
	}
}
