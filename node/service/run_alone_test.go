package service

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/job"
	"consilium/node/study/proposal"
)

func (f *federation) awaitReport(i int, hash, text string) curve.Report {
	f.t.Helper()
	folder := f.look(i, hash, func(l *Listed) bool { return l.Results != "" }).Results
	return await.State(f.t, "the results say "+text, func() (curve.Report, bool) {
		reports, _ := curve.Read(folder)
		r := append(reports, curve.Report{})[0]
		return r, strings.Contains(r.Text(), text)
	})
}

// The first copy of H2 hangs. It gives way to a second study, whose copy at H2 dies, and then succeeds.
func TestACopyThatHangsOrFailsKeepsNoHospitalOut(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 3)
	folder := f.packProgram()
	packed := "alone = true\n" + readResult(t, folder, "program.toml")
	require.NoError(t, os.WriteFile(filepath.Join(folder, "program.toml"), []byte(packed), 0o600))
	for i := range f.services {
		f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
	}

	const inCopy = "[program.settings]\nincopy = true\nat = 'h2'\n"
	mark := filepath.Join(t.TempDir(), "hangs")
	first := f.runProgram(folder, "rounds = 1\n", inCopy+fmt.Sprintf("how = 'sleeps'\nonce = %q\n", mark))
	await.State(t, "the copy hangs", func() (error, bool) {
		_, err := os.Stat(mark)
		return err, err == nil
	})
	f.awaitReport(1, first, "H2 alone has not finished")
	f.awaitReport(0, first, "   H1 alone")

	second := f.runProgram(folder, "rounds = 2\n", inCopy+"how = 'dies'\n")
	for hash, text := range map[string]string{first: "   H2 alone", second: "alone failed"} {
		r := f.awaitReport(1, hash, text)
		joint, err := r.Joint().MarshalJSON()
		require.NoError(t, err)
		if len(r.Absences) > 0 || r.AwaitsAlone || strings.Contains(string(joint), "alone") {
			t.Errorf("%s\nThe joint report is %s", r.Text(), joint)
		}
	}
}

func TestAnEarlierReleaseGetsNoConstantAndRefusesAlone(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		const of080 = "constant = \"measured\"\n"
		const key = of080 + "mean_output = 1\n"
		const rest = "[[tensor]]\nname = 'w'\ndtype = 'F32'\n[[file]]\nname = 'a.py'\ntext = '''\nconstant = 1\n'''\n"
		f := newFederation(t, 3)
		propose := func(name, keys string) (string, error) {
			text := fmt.Sprintf("name = %q\n[program]\nfile = 'p.toml'\n", name)
			files := map[string][]byte{proposal.StudyFile: []byte(text), "p.toml": []byte(keys + rest)}
			client := NewClient(f.Homes[0])
			_, err := client.Propose(t.Context(), Wanted{Files: files, Draft: true})
			files, _ = client.Files(t.Context(), name)
			return string(files["p.toml"]), err
		}

		if got, err := propose("current", key); got != key+rest {
			t.Errorf("among current members: %q, %v", got, err)
		}

		time.Sleep(time.Second)
		f.end(2)
		f.announce(0, 2, "0.8.0")
		if got, err := propose("earlier", key); got != of080+rest {
			t.Errorf("with a member of 0.8.0: %q, %v", got, err)
		}
		for keys, what := range map[string]string{
			"corrections = ['raw_outcome']\n":      "the Poisson loss",
			"method = 'fit'\n[loop]\nepochs = 2\n": "a script's own loader",
			"corrections = ['training_step']\n":    "training_step",
			"class_auc = true\n":                   "class_auc=True",
			"missing = 'indicator'\n":              "missing=",
			"scalers = [['age']]\n":                "consilium.StandardScaler",
		} {
			want := "H3 runs a version that does not know " + what
			if _, err := propose("refused", keys); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("with a member of 0.8.0: got %v, want %q", err, want)
			}
		}

		f.announce(0, 2, "0.7.0")
		if got, err := propose("mixed", key); got != rest {
			t.Errorf("with a member of 0.7.0: %q, %v", got, err)
		}
		if _, err := propose("alone", "alone = true\n"); err == nil || !strings.Contains(err.Error(), "does not know alone=True") {
			t.Errorf("alone with a member of 0.7.0: %v", err)
		}
	})
}
