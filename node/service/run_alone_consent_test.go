package service

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/record"
	"consilium/node/store/studyfiles"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/node/trainer/lastrun"
	"consilium/node/trainer/trainertest"
)

// endedScript is a hospital after the training of a script, and after its last run.
type endedScript struct {
	*Service
	t     *testing.T
	study *proposal.Study
	dir   string
}

func newEndedScript(t *testing.T, f *federation) endedScript {
	folder := f.packProgram()
	bundle := &trainer.Bundle{}
	cfg := trainer.Config{Command: trainertest.Command(), Folder: t.TempDir()}
	require.NoError(t, trainer.Inspect(t.Context(), cfg, bundle, trainer.Start{Settings: map[string]any{"script": "saves"}}))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "program.toml"), bundle.Encode(), 0o600))
	hash := f.runProgram(folder, "", "[program.settings]\nscript = 'saves'\n")

	p := f.read(0, hash).Provenance.Entry.Study
	e := endedScript{f.services[0], t, p, node.StudyDir(f.Homes[0], p.Hash)}
	await.Until(t, "the script has run once more", func() (isSettled bool) {
		f.alter(0, func(s *Service) { isSettled = s.alone.settled[p.ID] })
		return isSettled
	})
	if !e.hasOutput() {
		t.Fatal("the last run has left no output")
	}
	return e
}

func (e endedScript) hasOutput() bool { return exists(filepath.Join(e.dir, lastrun.OutputFile)) }

// postpone makes the last run due, with its next attempt in an hour. While the node runs, only its main loop may call it.
func (e endedScript) postpone() {
	if err := lastrun.MarkDue(e.dir); err != nil {
		e.t.Error(err)
	}
	e.alone.settled[e.study.ID] = false
	e.alone.retries[e.study.ID] = retry{at: time.Now().Add(time.Hour)}
}

func TestOnlyAPersonsAnswerDecidesAboutALastRun(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 3)
	e := newEndedScript(t, f)
	held := filepath.Join(e.dir, "held")
	require.NoError(t, os.WriteFile(held, nil, 0o600))
	expectHold := func(when string, reply Reply) {
		t.Helper()
		if listed, err := e.approveAgain(t.Context(), e.study, reply); listed != nil || err != nil || !exists(held) {
			t.Errorf("%s gives %v and %v, and the hold remains: %t", when, listed, err, exists(held))
		}
	}

	f.alter(0, func(*Service) { e.postpone() })
	expectHold("a rejection", Reply{})
	f.alter(0, func(s *Service) { s.alone.settled[e.study.ID] = true })
	expectHold("an approval when nothing is due", Reply{Approve: true, Accept: exactly})

	for _, follows := range []bool{true, false} {
		f.alter(0, func(s *Service) {
			e.postpone()
			s.signer.facts.rejections[e.study.ID.String()] = record.Event{Follows: follows}
			s.scheduleAlone(t.Context())
		})
		if lastrun.IsDue(e.dir) != follows {
			t.Errorf("after a no that the node has derived (%t), the last run is due: %t", follows, !follows)
		}
	}
}

func TestNoLastRunOutlivesTheAbortOrTheDeletionOfItsStudy(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 3)
	e := newEndedScript(t, f)
	f.end(0) // or its clean-up would do what is tested
	expectNoOutput := func(when string) {
		t.Helper()
		require.NoError(t, os.RemoveAll(filepath.Join(e.dir, lastrun.OutputFile)))
		e.postpone()
		if staysDue, err := e.runAlone(t.Context(), e.place(), e.study, false); staysDue || err != nil || e.hasOutput() {
			t.Errorf("%s the run stays due: %t (%v), and has left its output: %t", when, staysDue, err, e.hasOutput())
		}
	}

	var finished result
	require.NoError(t, json.Unmarshal([]byte(readResult(t, "/", e.resultPath(e.study))), &finished))
	require.NoError(t, durable.WriteJSON(e.resultPath(e.study), result{State: finished.State, Ended: &node.AbortedError{}}))
	expectNoOutput("after an abort")

	// The mark comes before the files are erased, so it stands for a deletion in mid-run.
	require.NoError(t, durable.WriteJSON(e.resultPath(e.study), finished))
	require.NoError(t, studyfiles.MarkDeleted(e.dir, studyfiles.Scope{}))
	expectNoOutput("after a deletion")

	isCancelled := false
	e.alone.current = e.study
	e.alone.cancel = func() { isCancelled = true }
	e.scheduleAlone(t.Context())
	e.alone.current = nil
	e.scheduleAlone(t.Context())
	if !isCancelled || !e.alone.settled[e.study.ID] {
		t.Errorf("the deleted study's program is ended: %t, and is not tried again: %t", isCancelled, e.alone.settled[e.study.ID])
	}
}
