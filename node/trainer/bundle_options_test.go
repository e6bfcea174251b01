package trainer

import (
	"bytes"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func saveModel(t *testing.T, b *Bundle, values []byte) (path string) {
	var file bytes.Buffer
	require.NoError(t, b.WriteModel(&file, values))
	path = filepath.Join(t.TempDir(), "model.safetensors")
	require.NoError(t, os.WriteFile(path, file.Bytes(), 0o600))
	return path
}

func TestLocalFrozenTensorsAreComparedByName(t *testing.T) {
	s, err := packPython(t, "numpy", `
import consilium, numpy as np
number = consilium.start()["number"]
frozen = {"stem": np.ones(50_000), "body": np.full(9, np.random.default_rng().random() if number == 3 else number)}
for task in consilium.rounds([*frozen.items(), ("head", np.zeros(1, "f4"))], kinds=dict.fromkeys(frozen, "fixed")):
    task.answer([*frozen.values(), task.received()["head"] + 1], 100)
`, Config{})
	require.NoError(t, err)
	local := Start{HashFixed: true}
	packed := s.repack(local)

	state, r := s.train(s.config(1, packed), nil, 1)
	if stored, _ := filepath.Glob(filepath.Join(packed, "*.safetensors")); stored != nil || len(s.plan.Encode()) > 2000 {
		t.Errorf("frozen values are packed, or stored in %v", stored)
	}
	h := New(t.Context(), s.plan, s.config(2, ""))
	defer h.Close()
	_, err = h.Update(state)
	wantError(t, err, `the frozen tensor "body" differs from the study's`)

	model := saveModel(t, s.plan.Bundle, r.Model)
	_, err = s.plan.ReadStart(model)
	require.NoError(t, err)
	s.plan.options.FrozenHashes["stem"] = "another"
	_, err = s.plan.ReadStart(model)
	wantError(t, err, `"stem" differs between the model and the program`)

	wantError(t, Inspect(t.Context(), s.config(3, ""), &Bundle{Run: s.plan.Run, Files: s.plan.Files}, local), `"body" differs from one start`)
}

func TestFrozenNormIsRecordedInThePackedProgram(t *testing.T) {
	s, err := packPython(t, "numpy", `
import consilium, numpy as np
list(consilium.rounds([("w", np.zeros(1, "f4"))], freezes_norm=True))
`, Config{})
	require.NoError(t, err)

	if packed := s.plan.Encode(); !bytes.Contains(packed, []byte("\nfreezes_norm = true\n")) {
		t.Errorf("an earlier release would accept this program:\n%s", packed)
	}
}

func TestOnlyThePooledBuffersOfALossAreLeftOut(t *testing.T) {
	rows := pooledTables(t, 1, 0.2, 60)[0]
	var cfg Config
	cfg.SetTable(rows, pooledVariables, make([]bool, rows.Rows))
	s, err := packTorch(t, `
import consilium, torch
counts = consilium.pooled("died")["died"].counts
model = torch.nn.Linear(1, 1)
model.bce = torch.nn.BCEWithLogitsLoss(torch.ones(1), pos_weight=torch.tensor([counts[0] / counts[1]]))
consilium.fit(model, inputs="age", outcome="died", loss=model.bce)
`, cfg)
	require.NoError(t, err)

	if got := s.plan.metadata()[keyLacksBuffers]; got != `["bce.pos_weight"]` || len(s.plan.Tensors) != 3 {
		t.Errorf("the model lacks %s, and has %v", got, s.plan.Tensors)
	}
	s.train(s.config(1, ""), nil, 1)
}

// Adam's first step has the length of the rate, after the decay.
func TestAFactorScalesTheStepAndTheDecayOfItsTensor(t *testing.T) {
	packed := &Bundle{Method: methodFit, Tensors: []Tensor{{Name: "body.w", DType: "F32"}, {Name: "head.w", DType: "F32"}, {Name: "b", DType: "F32"}}}
	packed.options.Rates = map[string]float64{"body.w": 0.01, "b": 2}
	b, err := ParseBundle(packed.Encode())
	require.NoError(t, err)
	p, err := NewPlan(Plan{Bundle: b, Parties: 3, Rate: 0.1, Decay: 0.5})
	require.NoError(t, err)
	s, err := p.decodeState(p.initialState(floats(1, 1, 1)))
	require.NoError(t, err)
	s.setHead(headStep, 1)

	step := p.jointStep(s)
	for i, want := range []float64{1.0005, 1.05, 1.1} {
		step.update(s, s, b.Tensors[i], i, func(batch []float64, _ int) { batch[0] = 3 })
		if got := float32At(s.model, i); !(math.Abs(got-want) <= 1e-6) {
			t.Errorf("%s becomes %v, want %v", b.Tensors[i].Name, got, want)
		}
	}

	packed.options.Rates["b"] = -1
	_, err = ParseBundle(packed.Encode())
	wantError(t, err, "must be above 0")
}

func TestStandardisedInputsBringTheirRateAndAreRecorded(t *testing.T) {
	plan := func(standardised ...string) *Plan {
		b := &Bundle{Method: methodFit, Tensors: []Tensor{{Name: "w", DType: "F32"}}, Inputs: []string{"age"}, Outcome: "died", Pooled: standardised}
		b.options.Standardised = standardised
		b, err := ParseBundle(b.Encode())
		require.NoError(t, err)
		p, err := NewPlan(Plan{Bundle: b, Parties: 3})
		require.NoError(t, err)
		p.NameClasses(pooledTables(t, 1, 0, 10)[0].Dictionary)
		return p
	}

	with, without := plan("age"), plan()
	if with.Rate != 0.03 || without.Rate != 0.001 || with.adviseStandardising() != nil || without.adviseStandardising() == nil {
		t.Errorf("the rates are %v and %v, want 0.03 and 0.001, with advice for the second alone", with.Rate, without.Rate)
	}

	model := saveModel(t, with.Bundle, floats(1))
	_, _, err := with.readStart(model, false)
	require.NoError(t, err)
	_, _, err = without.readStart(model, false)
	wantError(t, err, "standardised inputs [age]")
}

// This program refuses to find what it has stored with other statistics.
const cachesPooled = `
import consilium, os, pathlib, numpy as np
study, mean = consilium.start(), str(consilium.pooled("age")["age"].mean)
for cache in pathlib.Path("cache"), pathlib.Path(os.environ["SCRATCH"], f"{study['study']}-{study['number']}"):
    assert not cache.exists() or cache.read_text() == mean
    cache.write_text(mean)
body = np.full(9, study["number"])
list(consilium.rounds([("body", body), ("head", np.zeros(1, "f4"))], kinds={"body": "fixed"}, method="fit", per_patient="yes"))
`

func TestFrozenTensorsAreComparedBeforeTheSumsOfPooled(t *testing.T) {
	t.Setenv("SCRATCH", t.TempDir())
	rows := pooledTables(t, 1, 0.2, 60)[0]
	var cfg Config
	cfg.SetTable(rows, pooledVariables, make([]bool, rows.Rows))
	s, err := packPython(t, "numpy", cachesPooled, cfg)
	require.NoError(t, err)
	s.repack(Start{HashFixed: true})

	exact, err := NewPlan(Plan{Bundle: s.plan.Bundle, Parties: 3})
	require.NoError(t, err)
	private := privatePlan(t, nil)
	private.Bundle = s.plan.Bundle

	for name, plan := range map[string]*Plan{"exact": exact, "private": private} {
		plan.Study = name
		plan.NameClasses(rows.Dictionary)
		firstUpdate := func(number int) (*Trainer, error) {
			h := New(t.Context(), plan, s.config(number, ""))
			t.Cleanup(h.Close)
			state, err := h.Start()
			require.NoError(t, err)
			if plan == private {
				_, err = h.UpdatePrivately(state, [32]byte{}, 0)
			} else {
				_, err = h.Update(state)
			}
			return h, err
		}

		_, err := firstUpdate(2)
		wantError(t, err, `the frozen tensor "body" differs`)

		h, err := firstUpdate(1)
		require.NoError(t, err)
		h.usePreprocessing(preprocessing{Pooled: cfg.tableCoding().standIns(0.5)}.encode())
		if _, err := h.launch(t.Context()); err != nil {
			t.Errorf("%s: the training finds a cache of the placeholders: %v", name, err)
		}
	}
}
