package migrate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/report"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/node/store"
	"consilium/node/store/studyfiles"
	"consilium/node/study/catalogue"
)

const archives = "../../testnet/promises/data"

// unpack returns the home of a hospital as a release has left it.
func unpack(t *testing.T, release, hospital string) string {
	long.SkipIfShort(t)
	dir := t.TempDir()
	home := filepath.Join("hospitals", hospital)
	if out, err := exec.Command("tar", "-xJf", filepath.Join(archives, release, "stored.tar.xz"), "--no-same-owner", "-C", dir,
		home).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return filepath.Join(dir, home)
}

func mustMigrate(t *testing.T, home string) {
	t.Helper()
	var log bytes.Buffer
	require.NoError(t, Home(home, slog.New(slog.NewTextHandler(&log, nil))))
	if log.Len() > 0 {
		t.Fatal(log.String())
	}
}

func studiesOf(t *testing.T, home string) []*catalogue.Entry {
	c, err := catalogue.Read(home)
	require.NoError(t, err)
	return c.Entries
}

func dirOf(home string, e *catalogue.Entry) string { return node.StudyDir(home, e.Study.Spec.Hash()) }

// shown returns everything that a node shows of some answers.
func shown(t *testing.T, e *catalogue.Entry, answers []analysis.Answer) string {
	p := report.Page{Name: e.Name, Dictionary: e.Study.Spec.Variables(), Answers: answers}
	page, err := report.HTML(p)
	require.NoError(t, err)
	text, err := json.Marshal([]any{results.ForPrograms(p, false), results.ForPrograms(p, true)})
	require.NoError(t, err)
	for _, a := range answers {
		text = append(text, report.CSV(a)...)
	}
	return strings.ReplaceAll(string(text)+string(page), "delta = 1e-05", "delta = 0.00001") // a stored note keeps its spelling
}

func TestStoredAnswersShowWhatTheStatesOfAllReleasesGive(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(archives, "*", "stored.tar.xz"))
	require.NoError(t, err)

	compared := 0
	for _, file := range files {
		release := filepath.Base(filepath.Dir(file))
		hospital, isOther := map[string]string{"0.9.0": "essen", "0.10.0": ""}[release]
		if isOther && hospital == "" { // its archive has only saved runs
			continue
		}
		home := unpack(t, release, cmp.Or(hospital, "aachen"))
		mustMigrate(t, home)

		for _, e := range studiesOf(t, home) {
			var end struct{ State []byte }
			text, _ := os.ReadFile(filepath.Join(dirOf(home, e), studyfiles.ResultFile))
			stored, err := results.ReadStored(dirOf(home, e))
			if json.Unmarshal(text, &end) != nil || end.State == nil || !e.Study.Spec.Asks() || studyfiles.IsDeleted(dirOf(home, e)) {
				if err == nil {
					t.Errorf("%s: %s has answers", release, e)
				}
				continue
			}
			require.NoError(t, err)

			derived, err := job.Answers(e.Study.Spec, end.State)
			require.NoError(t, err)
			if !reconcile(e.Folder().Path, derived) {
				t.Errorf("%s: the state of %s contradicts its results.json", release, e)
			}
			if shown(t, e, stored.Answers) != shown(t, e, derived) {
				t.Errorf("%s: the stored answers of %s are shown differently", release, e)
			}
			compared++
		}
	}
	if compared < len(files) || compared == 0 {
		t.Errorf("only %d studies were compared", compared)
	}
}

func TestTheModelsOfRelease010HaveTheirFigures(t *testing.T) {
	for _, isRemoved := range []bool{false, true} {
		home := unpack(t, "0.1.0", "aachen")
		file := filepath.Join(results.Folder(home, "readmission"), "results.json")
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		var written struct{ Answers []map[string]any }
		require.NoError(t, json.Unmarshal(text, &written))
		if isRemoved {
			require.NoError(t, os.Remove(file))
		}

		mustMigrate(t, home)
		stored, err := results.ReadStored(dirOf(home, studiesOf(t, home)[0]))
		require.NoError(t, err)

		for question, parts := range map[int][]string{4: {"glance", "calibration"}, 6: {"glance", "calibration", "network"}} {
			a := stored.Answers[question]
			var got map[string]any
			text, err := json.Marshal(a)
			require.NoError(t, errors.Join(err, json.Unmarshal(text, &got)))
			for _, part := range parts {
				if want := written.Answers[question][part]; contradicts(got[part], want) || a.Glance["auc"] == 0 || a.Model == nil {
					t.Errorf("%s, results.json removed: %v: the %s is %v, want %v", a.Title, isRemoved, part, got[part], want)
				}
			}
		}

		// The curve of this study has steps of few patients, which only its state can merge.
		curve := stored.Answers[2]
		for _, p := range curve.Protected().Curve {
			if p.Event > 0 && p.Event < 5 || p.Censor > 0 && p.Censor < 5 {
				t.Errorf("readers get the point %+v", p)
			}
		}
		if n := len(curve.Protected().Curve); n == 0 || n >= len(curve.Curve) {
			t.Errorf("readers get %d of %d points, want fewer", n, len(curve.Curve))
		}
	}
}

func TestAnswersAreDerivedOnceAndADamagedStudyHoldsUpNoOther(t *testing.T) {
	home := unpack(t, "0.1.0", "aachen")
	all := studiesOf(t, home)
	first, second := dirOf(home, all[0]), dirOf(home, all[1])
	damage := func(dir string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, studyfiles.ResultFile), []byte("{"), 0o600))
	}
	intact, err := os.ReadFile(filepath.Join(first, studyfiles.ResultFile))
	require.NoError(t, err)

	damage(first)
	var log bytes.Buffer
	require.NoError(t, Home(home, slog.New(slog.NewTextHandler(&log, nil))))
	if _, err := results.ReadStored(first); err == nil || !bytes.Contains(log.Bytes(), []byte("readmission")) {
		t.Errorf("the damaged study has answers, or is not named: %v, %s", err, &log)
	}
	before, err := results.ReadStored(second)
	require.NoError(t, err)

	require.NoError(t, os.WriteFile(filepath.Join(first, studyfiles.ResultFile), intact, 0o600))
	damage(second)
	mustMigrate(t, home)
	_, err = results.ReadStored(first)
	require.NoError(t, err)
	if after, err := results.ReadStored(second); err != nil || !reflect.DeepEqual(after.Answers[0].Glance, before.Answers[0].Glance) {
		t.Errorf("the answers have changed with the state: %v", err)
	}
}

func TestAHomeThatIsInUseIsLeftAlone(t *testing.T) {
	home := t.TempDir()
	lock, err := store.LockHome(home)
	require.NoError(t, err)
	if err := Home(home, nil); !errors.Is(err, store.ErrInUse) {
		t.Errorf("got %v, want %v", err, store.ErrInUse)
	}
	require.NoError(t, lock.Unlock())
	mustMigrate(t, home)
}
