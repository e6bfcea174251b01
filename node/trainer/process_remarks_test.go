package trainer

import (
	"bytes"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
)

func TestTheLogNamesTheDeviceAndCountsUnreadableExamples(t *testing.T) {
	var log strings.Builder
	s, err := packPython(t, "numpy", `
import consilium, numpy as np
for task in consilium.rounds([("w", np.zeros(1, "f4"))], device="cuda:0"):
    task.answer(task.arrays(), 100, unreadable=min(task.number, 2))
`, Config{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	require.NoError(t, err)

	s.train(s.config(1, ""), nil, 4)
	if text := log.String(); !strings.Contains(text, "device=cuda:0") || strings.Count(text, "cannot read") != 2 {
		t.Errorf("the log should have the device, and a line for each new count:\n%s", text)
	}
}

func TestAHospitalHearsOfItsSmallTestSetBeforeTheTraining(t *testing.T) {
	s, err := packPython(t, "numpy", `
import consilium, numpy as np
size = 11 - consilium.start()["number"]
for task in consilium.rounds([("w", np.zeros(1, "f4"))], ["loss"], custom=True, test_examples=size):
    task.answer(task.arrays(), 100)
`, Config{Number: 1})
	require.NoError(t, err)
	s.plan.Smallest = 10

	var hospitals []Config
	for _, number := range []int{1, 2} {
		cfg := s.config(number, t.TempDir())
		cfg.Hospital = fmt.Sprint("ward", number)
		hospitals = append(hospitals, cfg)

		hospital := New(t.Context(), s.plan, cfg)
		_, err := hospital.launch(t.Context())
		hospital.Close()
		require.NoError(t, err)

		var report curve.Report
		require.NoError(t, report.AddRemarks(cfg.Keep, cfg.Hospital))
		if strings.Contains(fmt.Sprint(report.Remarks), "test set has fewer than 10") != (number == 2) {
			t.Errorf("with %d test examples, the remarks are %v", 11-number, report.Remarks)
		}
	}

	require.NoError(t, Audit(t.Context(), s.plan.Bundle, Start{Parties: 2}, hospitals...))
	if got := s.plan.TestSetWarnings(); len(got) != 1 || got["ward2"] == "" || bytes.Contains(s.plan.Encode(), []byte("test set")) {
		t.Errorf("the audit warns of %q, and packs %q", got, s.plan.Findings)
	}
}

func TestAModelOfAnOldReleaseIsKnownAsOne(t *testing.T) {
	s, err := packPython(t, "numpy", `
import consilium, numpy as np
for task in consilium.rounds([("w", np.zeros(1, "f4"))], method="fit"):
    task.predictions([consilium.start().get("trained_by") == "0.3.0"])
`, Config{})
	require.NoError(t, err)

	var present, old bytes.Buffer
	require.NoError(t, s.plan.WriteModel(&present, floats(1)))
	require.NoError(t, writeTensors(&old, withValues(s.plan.Tensors, floats(1)), nil))
	for isOld, file := range [][]byte{present.Bytes(), old.Bytes()} {
		var log strings.Builder
		cfg := s.config(1, "")
		cfg.Start = filepath.Join(t.TempDir(), "start.safetensors")
		cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
		require.NoError(t, os.WriteFile(cfg.Start, file, 0o600))
		_, err := New(t.Context(), s.plan, cfg).Start()
		if err != nil || strings.Count(log.String(), "0.3.0") != isOld {
			t.Errorf("old %d, as start: %v, %s", isOld, err, &log)
		}

		model, err := s.plan.ReadTrained(file)
		require.NoError(t, err)
		if got, err := Predict(t.Context(), s.plan, s.config(1, ""), model, 1); err != nil || got.Values[0] != float64(isOld) {
			t.Errorf("old %d: the program is told %v, %v", isOld, got, err)
		}
	}
}

func TestALibraryWithoutAVersionTrainsPrivatelyWithAWarning(t *testing.T) {
	for _, isOld := range []bool{false, true} {
		plan := privatePlan(t, func(p *Plan) {
			p.Tensors = []Tensor{{Name: "w", DType: "F32", Shape: []int{4}}}
			p.Metrics = []string{"loss"}
			p.Tied = nil
			p.Settings.Settings = map[string]any{"clips": true, "oldLibrary": isOld}
		})
		keep := t.TempDir()
		h := start(t, plan, "a1", func(cfg *Config) { cfg.Keep = keep })
		_, err := h.UpdatePrivately(plan.initialState(nil), [32]byte{}, 0)
		require.NoError(t, err)

		var report curve.Report
		require.NoError(t, report.AddRemarks(keep, "a1"))
		if warns := len(report.Remarks) > 0; warns != isOld {
			t.Errorf("with an old library (%v) the remarks are %v", isOld, report.Remarks)
		}
	}
}

func TestAnEpochIsAPassOverAllExamples(t *testing.T) {
	s, err := packPython(t, "numpy", `
import consilium, numpy as np
for task in consilium.rounds([("w", np.zeros(1, "f4"))], method="fit", epochs=True):
    assert consilium.start()["epochs"]
    task.answer([task.arrays()[0] + task.fit["steps_per_epoch"]], 1000)
`, Config{})
	require.NoError(t, err)

	var seen []float64
	cfg := s.config(1, "")
	cfg.Trained = func(_ int, _ int64, values []byte) { seen = append(seen, math.Round(float32At(values, 0))) }
	s.train(cfg, nil, 2)
	if want := []float64{1, 4}; !slices.Equal(seen, want) { // the first round precedes the count, and 1,000 examples fill 4 batches
		t.Errorf("the steps per epoch are %v, want %v", seen, want)
	}
}
