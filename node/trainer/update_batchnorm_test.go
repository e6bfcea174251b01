package trainer

import (
	"bytes"
	"math"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
)

const localWarning = "It has BatchNorm."

// withNorms returns a program with two layers of one channel, and so with ten averages.
func withNorms() *Bundle {
	b := fitBundle(1)
	b.JointNorms = &jointNorms{Channels: []int{1, 1}, Otherwise: localWarning}
	return b
}

func TestJointAveragesAreTheMeanOverAllExamples(t *testing.T) {
	p, err := NewPlan(Plan{Bundle: withNorms(), Parties: 2})
	require.NoError(t, err)
	updates := []*update{
		{examples: 30, isGradient: true, values: floats(0), norms: floats(1, 4e6, 1e-4, 0, 0.5, 0, 1, 0, 0, 1)},
		{examples: 10, isGradient: true, values: floats(0), norms: floats(5, 8e6, 5e-4, 0, -0.5, 0, 1, 0, 0, -7)},
	}

	encoded := p.initialState(nil)
	for range 2 { // the count, and a round of training
		encoded, err = p.Apply(encoded, sumOfUpdates(t, p, encoded, updates))
		require.NoError(t, err)
	}

	s, err := p.decodeState(encoded)
	require.NoError(t, err)
	for i, want := range []float64{2, 5e6, 2e-4, 0, 0.25, 0, 1, 0, 0, -1} {
		if got := float32At(p.jointAverages(s), i); !(math.Abs(got-want) <= 2e-7*(1+math.Abs(want))) {
			t.Errorf("average %d is %v, want %v", i, got, want)
		}
	}

	report, err := p.Report(encoded)
	require.NoError(t, err)
	if want := (curve.JointNorms{Joint: 1, Layers: 2}); *report.JointNorms != want || !strings.Contains(report.Text(), "1 of 2 BatchNorm layers") {
		t.Errorf("the report has %+v, want %+v:\n%s", report.JointNorms, want, report.Text())
	}
}

func TestJointAveragesBeyondTheRangeFitTheirWords(t *testing.T) {
	p, err := NewPlan(Plan{Bundle: withNorms(), Parties: 1})
	require.NoError(t, err)
	updates := []*update{{examples: 30, isGradient: true, values: floats(0), norms: floats(0, 1e30, 0, 0, 0, 3, 0, 0, 0, 0)}}

	encoded := p.initialState(nil)
	for range 2 {
		encoded, err = p.Apply(encoded, sumOfUpdates(t, p, encoded, updates))
		require.NoError(t, err)
	}
	if s, _ := p.decodeState(encoded); float32At(p.jointAverages(s), 5) != 3 {
		t.Errorf("the mean of the other layer is %v, want 3", float32At(p.jointAverages(s), 5))
	}
}

func TestAStudyWarnsWhereBatchNormCannotBeJoint(t *testing.T) {
	for _, c := range []struct {
		plan Plan
		want string
	}{
		{Plan{Rounds: 80}, ""},
		{Plan{Rounds: 79}, "need about 80 rounds, and the training has 79"},
		{Plan{Rounds: 80, LocalSteps: 2}, localWarning},
	} {
		c.plan.Bundle, c.plan.Parties = withNorms(), 3
		p, err := NewPlan(c.plan)
		require.NoError(t, err)

		got := strings.Join(p.Warnings(), " ")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%d rounds of %d local steps warn %q, want %q", p.Rounds, p.LocalSteps, got, c.want)
		}
		if _, err := p.jointAveragesIn(replyHeader{}, true); (err == nil) != (p.LocalSteps > 1) {
			t.Errorf("with %d local steps, the answer of an older library gives %v", p.LocalSteps, err)
		}
	}
}

func TestOnlyANewPackGetsJointNorms(t *testing.T) {
	for name, c := range map[string]struct {
		bundle  Bundle
		isJoint bool
	}{
		"a new pack":         {isJoint: true},
		"a pack of 0.15.0":   {bundle: Bundle{Untrained: "00"}},
		"a pack that has it": {bundle: Bundle{Untrained: "00", JointNorms: &jointNorms{}}, isJoint: true},
	} {
		c.bundle.Findings = []Finding{warning(localWarning)}
		c.bundle.takeJointNorms(withNorms().JointNorms)
		if isJoint := c.bundle.JointNorms != nil; isJoint != c.isJoint || isJoint == (len(c.bundle.Findings) > 0) {
			t.Errorf("%s: joint is %v with the findings %q, want %v", name, isJoint, c.bundle.Findings, c.isJoint)
		}
	}
}

func TestOnlyANewPackGetsTheControl(t *testing.T) {
	for name, c := range map[string]struct {
		bundle Bundle
		want   float64
	}{
		"a new pack":         {want: 0.15},
		"a pack of 0.16.0":   {bundle: Bundle{Untrained: "00", JointNorms: &jointNorms{}}},
		"a pack that has it": {bundle: Bundle{Untrained: "00", JointNorms: &jointNorms{Control: 0.2}}, want: 0.2},
	} {
		c.bundle.takeJointNorms(withNorms().JointNorms)
		frame := c.bundle.startFrame(Start{})
		hasKey := bytes.Contains(c.bundle.Encode(), []byte("control"))
		if frame.NormControl != c.want || hasKey != (c.want != 0) {
			t.Errorf("%s: the frame is %+v, want a control of %v in it and in the pack\n%s", name, frame, c.want, c.bundle.Encode())
		}
	}
}

func TestALibraryThatIgnoresTheControlGetsARemark(t *testing.T) {
	b := withNorms()
	b.JointNorms.Control = normControl
	p, err := NewPlan(Plan{Bundle: b, Parties: 3})
	require.NoError(t, err)

	h := New(t.Context(), p, Config{Keep: t.TempDir()})
	for want, library := range []string{"0.17.0", "0.16.0"} {
		h.warnOfOldControl(logFields{Library: library})
		var report curve.Report
		require.NoError(t, report.AddRemarks(h.cfg.Keep, "a"))
		if len(report.Remarks) != want {
			t.Errorf("library %s has the remarks %q, want %d", library, report.Remarks, want)
		}
	}
}

func TestAJumpingLossIsWarnedOf(t *testing.T) {
	for name, c := range map[string]struct {
		tests, joint int
		jump         float64 // of every second loss, beside a fall of about 1
		isDropout    bool    // that test lacks a hospital
		want         bool
	}{
		"large jumps":     {tests: 20, joint: 1, jump: 0.4, want: true},
		"small jumps":     {tests: 20, joint: 1, jump: 0.1},
		"few tests":       {tests: 19, joint: 1, jump: 0.4},
		"no joint layer":  {tests: 20, jump: 0.4},
		"a hospital away": {tests: 60, joint: 1, jump: 0.4, isDropout: true},
	} {
		r := curve.Report{End: curve.Finished, JointNorms: &curve.JointNorms{Joint: c.joint, Layers: 2}}
		for round := 1; round <= c.tests; round++ {
			point := curve.Point{Round: round, Tested: 90, Metrics: map[string]float64{"loss": 1 / float64(round)}}
			if round%2 == 0 {
				point.Metrics["loss"] += c.jump
			}
			if round%2 == 0 && c.isDropout {
				point.Tested = 60
			}
			r.Points = append(r.Points, point)
		}
		if got := warnOfJumps(r); (got != nil) != c.want {
			t.Errorf("%s: the warning is %q, want one: %v", name, got, c.want)
		}
	}
}

// Each hospital has one class, which BatchNorm on its own batch removes from the input.
func TestAScriptWithBatchNormLearnsWhatOnlyTheHospitalsTogetherShow(t *testing.T) {
	s, err := packTorch(t, `
import consilium, torch
from torch import nn
model = nn.Sequential(nn.Linear(1, 4).requires_grad_(False), nn.BatchNorm1d(4), nn.Linear(4, 2))
y = torch.full([40], consilium.start()["number"] % 2)
data = torch.utils.data.TensorDataset(4.0 * y[:, None] + torch.randn(40, 1), y)
consilium.fit(model, data, test=data, norm="joint")
`, Config{})
	require.NoError(t, err)
	plan, err := NewPlan(Plan{Bundle: s.plan.Bundle, Parties: 2, Rounds: 60, Rate: 0.05, EvaluateEvery: 60})
	require.NoError(t, err)

	hospitals := []*Trainer{New(t.Context(), plan, s.config(1, "")), New(t.Context(), plan, s.config(2, ""))}
	defer hospitals[0].Close()
	defer hospitals[1].Close()
	state, err := hospitals[0].Start()
	require.NoError(t, err)
	for step := StepCount; step != ""; step, _, _ = plan.Next(state) {
		state = sum(t, state, hospitals)
	}

	// Without joint statistics the loss stays near that of a coin, 0.69.
	result, err := plan.Result(state)
	require.NoError(t, err)
	if loss := result.Metrics["loss"]; !(loss > 0 && loss <= 0.3) {
		t.Errorf("the loss is %v, want at most 0.3", loss)
	}

	var file bytes.Buffer
	require.NoError(t, plan.WriteModel(&file, result.Model))
	parsed, err := parseTensorFile(file.Bytes())
	require.NoError(t, err)
	if len(parsed.entries) != 9 {
		t.Errorf("the model's file has %d tensors, want the 9 of its state_dict", len(parsed.entries))
	}
}
