package service

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/job"
	"consilium/node/study/proposal"
)

// H4 misses the end, and so trains its baseline after it has fetched the result.
func TestEachHospitalAloneLearnsWhetherJoiningHasHelped(t *testing.T) {
	long.SkipIfShort(t)
	for name, question := range map[string]string{
		"exact":   "[analysis]\nRisk = 'nnet(ill ~ glucose, rounds = 8)'\n",
		"private": "[privacy]\nepsilon = 7\n[analysis]\nRisk = 'nnet(ill ~ glucose, adaptive = TRUE, revision = 6)'\n",
	} {
		t.Run(name, func(t *testing.T) { testComparison(t, question, map[string]uint64{"exact": 6, "private": 28}[name]) })
	}
}

func testComparison(t *testing.T, question string, stalledRound uint64) {
	t.Parallel()

	const dictionary = "[variable]\nglucose = { range = [0, 500] }\nill = { levels = ['0', '1'] }\n"
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.realResults = true
		stalled := f.stall(3, stalledRound)
		log := f.captureLog(1)
		for i := range 4 {
			importGlucose(t, f.Homes[i], i, 1)
			f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
		}

		shown, _, err := f.ask([]byte(dictionary), "risk", "tick = '20ms'\n"+question)
		require.NoError(t, err)
		f.answerAll("risk", 1, 2, 3)
		stalled()
		f.end(3)
		f.wait(0, "risk", proposal.Finished)
		f.start(3)

		var figures []float64
		for i := range 4 {
			own := f.awaitReport(i, shown.Hash, "the joint model has an AUC of").Own[0]
			figures = append(figures, own.Alone["loss"], own.Comparison.Interval[0], own.Comparison.Interval[1], own.Comparison.Expected)
		}
		figures = slices.DeleteFunc(figures, func(x float64) bool { return x == 0 }) // both models rank by glucose

		// The files of a home have all that it has sent or received: sums, notices, the record, and the results that it serves.
		outlets := map[string]string{"the log": log(), "the metrics": f.probe(1, "/metrics").Body.String()}
		for i, home := range f.Homes {
			answers, err := NewClient(home).Results(t.Context(), shown.Hash, ResultsView{IsExact: true})
			require.NoError(t, err)
			listed, _ := json.Marshal([]any{answers, f.wait(i, "risk", proposal.Finished)})
			outlets["the answers and the summary of "+home] = string(listed)

			require.NoError(t, filepath.WalkDir(home, func(name string, d fs.DirEntry, _ error) error {
				text, _ := os.ReadFile(name)
				if !slices.Contains([]string{"here.jsonl", curve.ReportFile, curve.PageFile}, d.Name()) {
					outlets[name] = string(text)
				}
				return nil
			}))
		}
		for name, text := range outlets {
			i := slices.IndexFunc(figures, func(x float64) bool { return hasFigure(text, x) })
			if i >= 0 || strings.Contains(text, "Joining ") || strings.Contains(text, "patients alone") {
				t.Errorf("%s has a hospital's comparison", name)
			}
		}
	})
}

// hasFigure looks for a number in the forms of JSON and of a state.
func hasFigure(text string, x float64) bool {
	bits := math.Float64bits(x)
	forms := []string{fmt.Sprint(x), string(binary.BigEndian.AppendUint64(nil, bits)), string(binary.LittleEndian.AppendUint64(nil, bits))}
	return slices.ContainsFunc(forms, func(form string) bool { return strings.Contains(text, form) })
}
