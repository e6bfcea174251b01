package main

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"math"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/studycmd"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
)

// writeValley writes threeTables, whose risk is lowest at a sodium of 140. Glucose has no effect, and is lower at Chur. It
// overlaps with that of the others, so nobody asks for its unit.
func (w *workspace) writeValley() {
	random := rand.New(rand.NewPCG(1, 2))
	for i, g := range []struct{ least, spread float64 }{{20, 400}, {20, 400}, {25, 10}} {
		rows := "sodium,glucose,ill\n"
		for range 500 {
			sodium := 130 + random.IntN(21)
			risk := model.Sigmoid(math.Pow(float64(sodium-140), 2)/20 - 2)
			rows += fmt.Sprintf("%d,%.1f,%d\n", sodium, g.least+g.spread*math.Pow(random.Float64(), 2), int(risk+random.Float64()))
		}
		w.write(strings.Fields(threeTables)[i], rows)
	}
}

func TestADemoShowsAValleyAndAnUnusualHospital(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	w.writeValley()
	printed := w.run(exitOK, "demo "+threeTables+" --outcome ill --exact --model mlp --scheme shamir --out model --verbose")
	w.expect(printed, "Strongest inputs: sodium and glucose.", "At chur: Glucose is typically", "mix of patients")
	w.expect(w.read("model/index.html"), "What the model has learned")
	if strings.Contains(w.read("model/index.html")+w.read("model/report.json"), "typically") {
		t.Error("a hospital's finding is in the shared files")
	}

	for sodium, truth := range map[int]float64{130: 0.95, 140: 0.12, 150: 0.95} {
		w.write("new.csv", fmt.Sprintf("sodium,glucose\n%d,\n", sodium)) // a gap takes the centre
		predicted := figuresAfter(t, w.run(exitOK, "predict new.csv --model model"), `\d,,([\d.]+)`)[0]
		plotted := figuresAfter(t, w.read("model/effects-1.csv"), fmt.Sprintf(`sodium,%d,.*,(.*)`, sodium))[0]
		if !(math.Abs(plotted-truth) <= 0.15 && math.Abs(plotted-predicted) <= 1e-5) {
			t.Errorf("at %d the plot has %v and predict %v, want both near %v", sodium, plotted, predicted, truth)
		}
	}
}

func TestLocalFiguresStandBesideTheFirstOneAndReachNoOutlet(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	w.writeValley()
	w.startTestnet(threeTables + " --outcome ill --exact --scheme shamir --rounds 2")
	name := w.latestStudy("testnet/chur", 1)
	w.run(exitOK, "study watch --home testnet/chur "+name)
	figuresAfter(t, w.run(exitOK, "study results --home testnet/chur "+name), `AUC .*\nOnly for this hospital.*\n  Glucose is typically ([\d.]+) here`)
	w.expect(w.run(exitOK, "study results --json --home testnet/chur "+name), `"comparison"`, "Chur's patients alone")

	local := regexp.MustCompile(`typically|local_fit|"comparison"|"alone":\s*[{\d]|Chur(&#39;s|'s)?( patients)? alone|[Aa]t Chur\b|Joining `)
	for outlet, text := range w.outletsOf("testnet/chur", name) {
		if found := local.FindString(text); text == "" || found != "" {
			t.Errorf("%s is empty, or has %q:\n%s", outlet, found, text)
		}
	}
}

// outletsOf returns all that a home hands out about a study, by the way in which it leaves.
func (w *workspace) outletsOf(home, name string) map[string]string {
	outlets := map[string]string{"index.html": w.read(home + "/results/*/index.html")}
	for _, command := range []string{"results", "watch", "list"} {
		for _, isJSON := range []bool{false, true} {
			var printed strings.Builder
			remote := studycmd.New(&cli.App{Stdout: &printed, Stderr: &printed, Remote: true, JSON: isJSON}, &cobra.Command{})
			remote.SetArgs([]string{command, "--home", filepath.Join(w.dir, home), name})
			require.NoError(w.t, remote.ExecuteContext(w.t.Context()))
			outlets[fmt.Sprint(command, " over ssh, JSON: ", isJSON)] = printed.String()
		}
	}

	w.run(exitOK, "model export --home "+home+" --out model.json --study "+name)
	outlets["model export"] = w.read("model.json")
	w.run(exitOK, "record export --home "+home+" --out record.zip "+name)
	archive, err := zip.OpenReader(filepath.Join(w.dir, "record.zip"))
	require.NoError(w.t, err)
	defer archive.Close()
	for _, file := range archive.File {
		text, err := fs.ReadFile(archive, file.Name)
		require.NoError(w.t, err)
		outlets["record export: "+file.Name] = string(text)
	}

	return outlets
}
