package trainer

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/trainer/lastrun"
	"consilium/node/trainer/trainertest"
)

func TestAScriptsLastRunLeavesItsFilesAndItsOutput(t *testing.T) {
	long.SkipIfShort(t)
	socket, _, _ := serviceManager(t)

	for _, command := range [][]string{trainertest.Command(), {socket}} {
		for script, remark := range map[string]string{"saves": "", "fails": "last run failed", "reshuffles": "Two launches"} {
			settings := map[string]any{"script": script}
			cfg := Config{Hospital: "a1", Command: trainertest.Command(), Folder: t.TempDir(), Keep: t.TempDir()}
			b := &Bundle{Files: []File{{"train.py", "packed"}}}
			require.NoError(t, Inspect(t.Context(), cfg, b, Start{Settings: settings}))
			b, err := ParseBundle(b.Encode())
			require.NoError(t, err)
			plan, err := NewPlan(Plan{Bundle: b, Parties: 1, Settings: Settings{Settings: settings}})
			require.NoError(t, err)

			cfg.Command = command
			h := New(t.Context(), plan, cfg)
			state, err := h.Start()
			require.NoError(t, err)
			for step, _, _ := h.Next(state); step != ""; step, _, _ = h.Next(state) {
				if err := h.Conclude(state); err != nil || lastrun.Describe(cfg.Keep) != "" {
					t.Fatalf("an unfinished training has had a last run: %v", err)
				}
				update, err := h.Update(state)
				require.NoError(t, err)
				state, err = h.Apply(state, update)
				require.NoError(t, err)
			}
			if err := h.Conclude(state); (err != nil) != (script == "fails") {
				t.Errorf("%s, by %s: %v", script, command[0], err)
			}
			h.Close()

			course, _ := plan.Course(state)
			files, _ := os.ReadDir(filepath.Join(cfg.Keep, lastrun.FilesFolder))
			saved, _ := os.ReadFile(filepath.Join(cfg.Keep, lastrun.FilesFolder, "model.bin"))
			printed, _ := os.ReadFile(filepath.Join(cfg.Keep, lastrun.OutputFile))
			if fmt.Sprint(files) != "[- model.bin - rows.csv]" || string(saved) != string(course.Best) || string(printed) != "tested at a1\n" {
				t.Errorf("%s, by %s: kept %v with the model %x and the output %q", script, command[0], files, saved, printed)
			}

			var report curve.Report
			require.NoError(t, report.AddRemarks(cfg.Keep, "a1"))
			if got := strings.Join(report.RemarkCautions(), " "); !strings.Contains(got, remark) || remark == "" && got != "" {
				t.Errorf("%s, by %s: the remarks are %q, want %q", script, command[0], got, remark)
			}
		}
	}
}

func TestARehearsalNoticesEachHospitalsOwnClassWeights(t *testing.T) {
	long.SkipIfShort(t)

	for script, want := range map[string]bool{"saves": false, "reshuffles": true} {
		start := Start{Parties: 2, Settings: map[string]any{"script": script}}
		cfg := Config{Hospital: "a1", Command: trainertest.Command(), Folder: t.TempDir()}
		b := &Bundle{}
		require.NoError(t, Inspect(t.Context(), cfg, b, start))
		if faults, _ := auditHospitals(t.Context(), b, start, []Config{cfg, cfg}); slices.Contains(faults, fitted{Kind: "loss"}.fault()) != want {
			t.Errorf("%s: the faults are %q", script, faults)
		}
	}
}
