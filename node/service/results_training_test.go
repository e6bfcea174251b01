package service

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/node/results/modelfile"
	"consilium/node/results/resultdir"
	"consilium/node/study/blob"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
)

// packProgram writes the test program, with a binary file, into a new folder, and lets all hospitals run it.
func (f *federation) packProgram() (folder string) {
	folder = f.t.TempDir()
	require.NoError(f.t, os.WriteFile(filepath.Join(folder, "weights.bin"), []byte("\x00pretrained"), 0o600))

	bundle := &trainer.Bundle{}
	require.NoError(f.t, bundle.AddFiles(folder, []string{"weights.bin"}))
	cfg := trainer.Config{Command: trainertest.Command(), Folder: f.t.TempDir(), Blobs: folder}
	require.NoError(f.t, trainer.Inspect(f.t.Context(), cfg, bundle, trainer.Start{}))
	require.NoError(f.t, os.WriteFile(filepath.Join(folder, "program.toml"), bundle.Encode(), 0o600))

	settings := "name = \"x\"\nprogram = \"" + strings.Join(trainertest.Command(), " ") + "\"\n"
	for _, home := range f.Homes {
		require.NoError(f.t, os.WriteFile(filepath.Join(home, "config.toml"), []byte(settings), 0o600))
	}
	return folder
}

// proposeProgram proposes the study "images" at the first hospital, as the command does.
func (f *federation) proposeProgram(folder, keys string) (hash string, err error) {
	return f.proposeProgramWith(folder, keys, "")
}

func (f *federation) proposeProgramWith(folder, keys, programKeys string) (hash string, err error) {
	file := filepath.Join(folder, "study.toml")
	text := "name = \"images\"\ntick = \"20ms\"\n" + keys + "[program]\nfile = \"program.toml\"\n" + programKeys
	require.NoError(f.t, os.WriteFile(file, []byte(text), 0o600))

	client := NewClient(f.Homes[0])
	files, err := ReadStudy(file)
	if err == nil {
		_, err = client.SendDocuments(f.t.Context(), file)
	}
	if err != nil {
		return "", err
	}

	shown, err := client.Propose(f.t.Context(), Wanted{Files: files, Accept: exactly})
	if err != nil {
		return "", err
	}
	for i := range f.services {
		f.look(i, shown.Hash, func(*Listed) bool { return true })
	}
	return shown.Hash, nil
}

// look waits until ok is true of a study at a hospital.
func (f *federation) look(i int, hash string, ok func(*Listed) bool) *Listed {
	f.t.Helper()
	return await.State(f.t, "the study has come so far", func() (*Listed, bool) {
		l, err := f.services[i].Look(f.t.Context(), hash)
		return l, err == nil && ok(l)
	})
}

func readResult(t *testing.T, folder, name string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(folder, name))
	require.NoError(t, err)
	return string(data)
}

// The proposer's copy of a binary file is damaged, and the hospital that fetches it has crashed in the middle of an attempt.
func TestADamagedBinaryFileIsFetchedLessAndLessOften(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		hash, err := f.proposeProgram(f.packProgram(), "rounds = 1\n")
		require.NoError(t, err)
		served, _ := filepath.Glob(filepath.Join(f.Homes[0], blob.Folder, "*"))
		require.NoError(t, os.WriteFile(served[0], []byte("\x00overridden"), 0o600))

		f.end(1)
		folder := filepath.Join(f.Homes[1], blob.Folder)
		require.NoError(t, os.Mkdir(folder, 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(folder, ".partial-X"), []byte("\x00pre"), 0o600))
		f.start(1)
		f.look(1, hash, func(*Listed) bool { return true })
		f.answer(1, hash, true)

		s := f.services[1]
		await.Until(t, "the pause has doubled twice", func() (longer bool) {
			require.NoError(t, s.call(t.Context(), func() error {
				longer = s.pauses[s.book.Studies()[0].ID] >= 4*minDownloadPause
				return nil
			}))
			return longer
		})

		require.NoError(t, os.WriteFile(served[0], []byte("\x00pretrained"), 0o600))
		await.Until(t, "the home has the right file and no other", func() bool {
			files, _ := os.ReadDir(folder)
			content, _ := os.ReadFile(filepath.Join(folder, filepath.Base(served[0])))
			return len(files) == 1 && string(content) == "\x00pretrained"
		})
	})
}

// A training loses a hospital and is stopped. A second one of the same name starts from its model, and ends early.
func TestATrainingIsStoppedAndContinued(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 4)
	folder := f.packProgram()
	stalled := f.stall(3, 3)

	first, err := f.proposeProgram(folder, "rounds = 100000\n")
	require.NoError(t, err)
	f.answer(1, first, true)
	await.Until(t, "a hospital that has approved has the binary file", func() bool {
		files, _ := filepath.Glob(filepath.Join(f.Homes[1], blob.Folder, "[0-9a-f]*"))
		return len(files) == 1
	})
	if _, err := os.Stat(filepath.Join(f.Homes[2], blob.Folder)); err == nil {
		t.Error("a hospital has the binary file before it has approved the study")
	}
	f.answer(2, first, true)
	f.answer(3, first, true)

	stalled()
	f.end(3)
	await.Until(t, "the results of a running training are written", func() bool {
		return resultdir.ReadAbout(filepath.Join(f.Homes[0], "results", "images")).Round >= 5
	})
	f.answer(0, first, false)

	stopped := f.look(1, first, func(l *Listed) bool { return l.StoppedAfter > 0 && !l.Saving })
	reports, err := NewClient(f.Homes[1]).Training(t.Context(), first, 0)
	require.NoError(t, err)
	r := reports[0]
	if r.End != curve.Stopped || r.Round() != stopped.StoppedAfter || len(r.Own[0].Points) < 3 || !results.HasTrained(stopped.Results) {
		t.Errorf("%+v\n%s", stopped, r.Text())
	}
	if missing := r.Missing(r.Round()); len(missing) != 1 || r.Reasons[missing[0]] != "it was not connected" {
		t.Error(r.Text())
	}

	f.start(3) // it learns of the end, and fetches the model
	f.look(3, first, func(l *Listed) bool { return l.StoppedAfter >= stopped.StoppedAfter })
	f.continueTraining(t, folder, f.look(0, first, func(l *Listed) bool { return l.StoppedAfter > 0 && !l.Saving }))
}

// continueTraining starts from the model of a stopped study. The program's loss is constant, so the first model stays the best.
// If the stopped study has revealed a sum at that model, the fourth hospital is left out of it again, and a vote confirms the model.
func (f *federation) continueTraining(t *testing.T, folder string, stopped *Listed) {
	for i := range f.services {
		f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
	}
	model := readResult(t, stopped.Results, results.TensorsFile)

	if _, err := f.proposeProgram(folder, "start = \"nothing\"\n"); err == nil || !strings.Contains(err.Error(), `start "nothing"`) {
		t.Errorf("a study starts from one that does not exist: %v", err)
	}
	second, err := f.proposeProgram(folder, "start = \"images\"\nbest = \"loss\"\npatience = 2\n")
	require.NoError(t, err)
	for i := 1; i < 4; i++ {
		f.answer(i, second, true)
	}

	joint := ""
	for i, home := range f.Homes {
		done := f.look(i, second, func(l *Listed) bool { return l.Results != "" })
		if i == 0 {
			joint = readResult(t, done.Results, curve.JointFile)
		}

		switch {
		case done.Results != filepath.Join(home, "results", "images") || !results.HasTrained(done.Results+resultdir.StoppedSuffix):
			t.Errorf("the results are in %s", done.Results)
		case readResult(t, done.Results, results.TensorsFile) != model:
			t.Errorf("hospital %d has the wrong model as the best; the curve is\n%s", i+1, joint)
		case readResult(t, done.Results, modelfile.Last) == model:
			t.Errorf("hospital %d has the first model as the last; the curve is\n%s", i+1, joint)
		case readResult(t, done.Results, curve.JointFile) != joint || strings.Count(joint, "\n") != 4:
			t.Errorf("hospital %d has the curve\n%s", i+1, joint)
		}
	}
}

// A proposal that names an earlier study without the hash of its model could make a hospital share a model of its own.
func TestStartNeedsTheHashOfTheModel(t *testing.T) {
	bundle := &trainer.Bundle{Tensors: []trainer.Tensor{{Name: "w", DType: "F32", Shape: []int{1}}}}
	p := &proposal.Proposal{Files: map[string][]byte{
		proposal.StudyFile: []byte("name = \"images\"\nstart = \"secret\"\n[program]\nfile = \"program.toml\"\n"),
		"program.toml":     bundle.Encode(),
	}}
	spec, err := p.Parse([32]byte{})
	require.NoError(t, err)

	_, err = job.New(t.Context(), job.Place{Home: t.TempDir()}, spec, "")
	if want := "does not say which model"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}
