package trainer

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

// repack packs a study's program again, as `program check` does, and leaves its untrained model in the returned folder.
func (s *pythonStudy) repack(start Start) (folder string) {
	s.Helper()
	b := &Bundle{Run: s.plan.Run, Files: s.plan.Files}
	folder = s.TempDir()
	require.NoError(s.T, Inspect(s.Context(), s.config(1, ""), b, start))
	require.NoError(s.T, b.SaveInitial(filepath.Join(folder, "program.toml")))

	var err error
	s.plan.Bundle, err = ParseBundle(b.Encode())
	require.NoError(s.T, err)
	return folder
}

// Each start of this program draws other weights and another frozen body. Its change is the sum of the body that it works with.
const unseeded = `
import consilium, numpy as np
draw = np.random.default_rng().random
for task in consilium.rounds([("body", draw(%d, "f4")), ("w", draw(%[1]d, "f4"))], kinds={"body": "fixed"}):
    body, w = task.arrays()
    task.predictions([body[0]]) if task.predict else task.answer([body, w + body[0]], 100)
`

func TestTheUntrainedModelTravelsWithTheStudy(t *testing.T) {
	for _, values := range []int{10, 20_000} {
		s, err := packPython(t, "numpy", fmt.Sprintf(unseeded, values), Config{})
		require.NoError(t, err)
		folder := s.repack(Start{})
		keep := t.TempDir()
		if (s.plan.Initial != nil) != (values > 10) {
			t.Fatalf("%d values, and the file %v", values, s.plan.Initial)
		}

		cfg := s.config(1, keep)
		cfg.Blobs = folder
		_, first := s.train(cfg, nil, 0)
		_, r := s.train(cfg, nil, 2)
		whole, err := s.plan.WithFixed(keep)
		require.NoError(t, err)
		body := float32At(whole.fixed, 0)
		if digest(first.Model) != s.plan.Untrained || digest(whole.fixed) != s.plan.Fixed ||
			math.Abs(float32At(r.Model, 0)-float32At(first.Model, 0)-2*body) > 1e-5 {
			t.Errorf("%d values: from %v to %v with the body %v", values, float32At(first.Model, 0), float32At(r.Model, 0), body)
		}

		var file bytes.Buffer
		require.NoError(t, whole.WriteModel(&file, r.Model))
		model, err := s.plan.ReadTrained(file.Bytes())
		require.NoError(t, err)
		if got, err := Predict(t.Context(), s.plan, s.config(1, ""), model, 1); err != nil || got.Values[0] != body {
			t.Errorf("%d values: a stored model predicts with the body %v, want %v: %v", values, got, body, err)
		}
	}
}

// A key that is written after a table would belong to that table.
func TestEveryKeyOfABundleComesBack(t *testing.T) {
	b := fitBundle(20_000)
	b.Metrics = []string{"loss"}
	b.Classes = 3
	b.Outcome = "stage"
	b.OwnLoss = true
	b.PerPatient = "yes"
	b.Local = []Tensor{{Name: "body", DType: "F32", Kind: kindFixed}}
	b.takeInitial(&initialModel{shared: make([]byte, 4*b.Size()), fixed: floats(1)})
	require.NoError(t, b.SaveInitial(filepath.Join(t.TempDir(), "program.toml")))

	read, err := ParseBundle(b.Encode())
	require.NoError(t, err)
	if !bytes.Equal(read.Encode(), b.Encode()) || read.Initial == nil || read.FixedValues == "" {
		t.Errorf("%s", read.Encode())
	}
}

func TestAnotherUntrainedModelIsRefused(t *testing.T) {
	b := &Bundle{Tensors: []Tensor{{Name: "w", DType: "F32", Shape: []int{20_000}}}}
	folder := t.TempDir()
	b.takeInitial(&initialModel{shared: make([]byte, 4*b.Size())})
	require.NoError(t, b.SaveInitial(filepath.Join(folder, "a b.toml")))

	b.Untrained = digest(nil)
	b, err := ParseBundle(b.Encode())
	require.NoError(t, err)
	h := New(t.Context(), &Plan{Bundle: b}, Config{Blobs: folder})
	_, err = h.Start()
	if want := "program.initial.safetensors: it is not the untrained model"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}

	b.Initial.Name = "../identity.key"
	if _, err := ParseBundle(b.Encode()); err == nil {
		t.Error("a file outside the program's folder is accepted")
	}
}

func TestFrozenTensorsBeyondTheLimitAreOnlyHashed(t *testing.T) {
	s, err := packPython(t, "numpy", `
import consilium, numpy as np
number = consilium.start()["number"]
body = np.full(5000, 1 + (number == 2), "f2")
for task in consilium.rounds([("body", body), ("head", np.zeros(1, "f4"))], kinds={"body": "fixed"}):
    body += number == 3
    task.answer([body, task.received()["head"] + 1], 100)
`, Config{})
	require.NoError(t, err)
	s.repack(Start{MaxValues: 5000})
	if s.plan.HashedValues != 5000 || s.plan.Local != nil || s.plan.Initial != nil || s.plan.FixedValues != "" {
		t.Fatalf("%s", s.plan.Encode())
	}

	state, r := s.train(s.config(1, ""), nil, 1)
	if math.Abs(float32At(r.Model, 0)-1) > 1e-6 {
		t.Errorf("the head is %v", float32At(r.Model, 0))
	}
	for number, want := range map[int]string{2: "frozen tensors differ", 3: "body was frozen"} {
		h := New(t.Context(), s.plan, s.config(number, ""))
		_, err := h.Update(state)
		h.Close()
		if err == nil || !strings.Contains(err.Error()+Last(s.log.Name(), 5), want) {
			t.Errorf("hospital %d: %v, want %q", number, err, want)
		}
	}

	whole := writeStart(t, `{"head":{"dtype":"F32","shape":[1],"data_offsets":[0,4]},"body":{}}`, 1)
	if _, err := s.plan.ReadStart(whole); err == nil || !strings.Contains(err.Error(), `"body" cannot be compared`) {
		t.Errorf("a first model with a body of its own: %v", err)
	}
}

func writeStart(t *testing.T, header string, values ...float64) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "start.safetensors")
	file := append(binary.LittleEndian.AppendUint64(nil, uint64(len(header))), header...)
	require.NoError(t, os.WriteFile(path, append(file, floats(values...)...), 0o600))
	return path
}

// The header is as safetensors.torch.save_model writes it.
func TestStartAcceptsTiedWeights(t *testing.T) {
	b := &Bundle{Tensors: []Tensor{
		{Name: "embed.weight", DType: "F32", Shape: []int{2}},
		{Name: "head.weight", DType: "F32", Shape: []int{2}},
	}}
	path := writeStart(t, `{"__metadata__":{"head.weight":"embed.weight"},`+
		`"embed.weight":{"dtype":"F32","shape":[2],"data_offsets":[0,8]}}`, 1, 2)

	if values, _, err := b.readStart(path, false); err != nil || !bytes.Equal(values, floats(1, 2, 1, 2)) {
		t.Error(values, err)
	}
}

func TestTheModelsFileRecordsItsCoding(t *testing.T) {
	plan := func(outcome string, settings Settings, stages []string, oldest float64) *Plan {
		b := fitBundle(1)
		b.Outcome = outcome
		b.Metrics = []string{"loss"}
		p, err := NewPlan(Plan{Bundle: b, Settings: settings})
		require.NoError(t, err)
		p.NameClasses(&table.Dictionary{Variables: []table.Variable{
			{Name: "stage", Levels: stages},
			{Name: "age", Range: [2]float64{20, oldest}},
		}})
		return p
	}
	stages := []string{"II", "I"}
	path := filepath.Join(t.TempDir(), "model.safetensors")

	for outcome, want := range map[string]string{"stage": `["II","I"]`, "age": `{"factor":40,"offset":60}`} {
		var file bytes.Buffer
		require.NoError(t, plan(outcome, Settings{}, stages, 100).WriteModel(&file, floats(1)))
		require.NoError(t, os.WriteFile(path, file.Bytes(), 0o600))

		parsed, err := parseTensorFile(file.Bytes())
		require.NoError(t, err)
		if m := parsed.metadata; m[keyOutcome] != outcome || m[keyClasses]+m[keyScale] != want {
			t.Errorf("%s: %v", outcome, m)
		}
	}

	for p, want := range map[*Plan]string{
		plan("age", Settings{Validate: true}, stages, 100):              "",
		plan("age", Settings{}, []string{"I", "II"}, 110):               "",
		plan("age", Settings{Validate: true}, []string{"I", "II"}, 100): "trained on stage with the levels",
		plan("age", Settings{Validate: true}, stages, 110):              "trained on age with the range",
	} {
		if _, err := p.ReadStart(path); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
