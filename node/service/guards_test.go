package service

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node/store/studyfiles"
	"consilium/node/study"
	"consilium/node/study/blob"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/node/trainer/reads"
	"consilium/protocol"
)

func TestAMistypedConsentProposesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFederation(t, 3).services[0]
		_, err := s.Propose(t.Context(), Wanted{Files: filesOf("pilot", small), Accept: []string{Exact, Reveals("h2")}})
		expectText(t, "the refusal", fmt.Sprint(err), "does not ask you to accept")

		if listed, err := s.List(t.Context()); err != nil || len(listed) > 0 {
			t.Errorf("the hospital has the studies %v (%v), want none", listed, err)
		}
	})
}

func TestTheDraftOfAnOpenStudyStaysADraft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		open := f.send(Wanted{Files: filesOf("pilot", small), Accept: exactly})
		if draft := f.send(Wanted{Files: filesOf("pilot", small), Draft: true, Accept: exactly}); draft.State != Draft || draft.Hash == open.Hash {
			t.Errorf("got %s in the state %s, want a draft beside %s", draft.Hash, draft.State, open.Hash)
		}
	})
}

func TestNoDecisionGoesToAnotherStudyThanTheOneThatWasRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		read := f.send(Wanted{Files: filesOf("pilot", small), Accept: exactly})
		other := f.send(Wanted{Files: filesOf("other", small), Accept: exactly})
		f.read(1, other.Hash)

		_, err := f.services[1].Answer(t.Context(), other.Hash, Reply{Hash: read.Hash, Reason: "too wide"})
		if mine := f.read(1, other.Hash).Mine; !errors.As(err, new(*UnreadError)) || mine != "" {
			t.Errorf("got %v and the answer %q, want a refusal and none", err, mine)
		}
	})
}

func TestARequestIsAnsweredByItsOwnStudyAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3).furnished(t)
		w := requestOf("table1(age)", "")
		text := w.Files[proposal.StudyFile]
		stored := f.read(0, f.send(w).Hash).Provenance.Entry

		for dictionary, want := range map[string]bool{askedDictionary: true, askedDictionary + "# corrected\n": false} {
			r := repetition{Wanted: &Wanted{Ask: true, Files: map[string][]byte{"d.toml": []byte(dictionary), proposal.StudyFile: text}, Accept: exactly}}
			r.keys.Dictionary = "d.toml"
			if got := r.matches(stored); got != want {
				t.Errorf("with the stored dictionary: %t, the request matches: %t", want, got)
			}
		}
	})
}

func TestARequestWithoutANameIsRecognised(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		request := func() Wanted {
			return Wanted{Ask: true, Files: map[string][]byte{proposal.StudyFile: []byte(small)}, Accept: exactly}
		}
		if first, again := f.conduct(request()), f.send(request()); again.Hash != first || !again.Known {
			t.Errorf("the repeated request gives %s, want %s", again.Hash, first)
		}
	})
}

// choiceOf returns the first hospital's choice for a program with further lines in its pack.
func (f *federation) choiceOf(packKeys string) folderChoice {
	spec, err := (&proposal.Proposal{Files: programFiles("ecg", "", packKeys)}).Parse(protocol.Hash{})
	require.NoError(f.t, err)
	return folderChoice{f.services[0].place(), spec}
}

func TestAFolderIsNamedOnlyForAProgramThatReadsOne(t *testing.T) {
	c := newFederation(t, 3).choiceOf("")
	_, err := c.check(t.TempDir())
	expectText(t, "the refusal", fmt.Sprint(err), "reads no folder")

	if warnings, err := c.checkRepeat(t.TempDir(), proposal.Asked); warnings != nil || err != nil {
		t.Errorf("a repeated proposal gives %q and %v, want no advice on a folder", warnings, err)
	}
}

func TestARunningStudyIsApprovedAgainOnlyWithItsOwnFolder(t *testing.T) {
	c := newFederation(t, 3).choiceOf("reads = { path = 'data' }\n")
	granted, other := t.TempDir(), t.TempDir()
	for _, folder := range []string{granted, other} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, "labs.csv"), nil, 0o600))
	}
	require.NoError(t, reads.Site{}.Approve(c.dir(), granted))

	for _, folder := range []string{granted, other} {
		if _, err := c.checkReply(Reply{Approve: true, Folder: folder, Accept: exactly}, true, proposal.Running); (err == nil) != (folder == granted) {
			t.Errorf("%s, in place of %s, gives %v", folder, granted, err)
		}
	}
}

func TestShowingADeletedStudyLeavesNoFile(t *testing.T) {
	c := newFederation(t, 3).choiceOf("")
	require.NoError(t, studyfiles.MarkDeleted(c.dir(), studyfiles.Scope{}))

	var p catalogue.Provenance
	c.describe(&p)
	require.NoError(t, p.NoteShown())
	if left, err := studyfiles.List(c.dir(), studyfiles.Result); err != nil || left != nil {
		t.Errorf("the study's folder has %q (%v)", left, err)
	}
}

func TestAValidationOfPooledStatisticsNeedsATrainedModel(t *testing.T) {
	files := programFiles("check", "validate = true\n", "pooled = ['age']\n")
	files[proposal.StudyFile] = append([]byte("dictionary = 'd.toml'\n"), files[proposal.StudyFile]...)
	files["d.toml"] = []byte(askedDictionary)
	spec, err := study.Parse(files[proposal.StudyFile], func(name string) ([]byte, error) { return files[name], nil })
	require.NoError(t, err)
	expectText(t, "the refusal", fmt.Sprint(checkUntrainedValidation(spec)), "name one with start")
}

func TestApproversAreToldOfAStartOnlyIfItHasTheModelsChecksum(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "model.safetensors")
	require.NoError(t, os.WriteFile(path, []byte("trained"), 0o600))
	proposed, err := blob.Describe("pilot", path)
	require.NoError(t, err)

	for content, want := range map[string]bool{"trained": true, "another": false} {
		require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
		if got := holdsModel(folder, false, &proposed); got != want {
			t.Errorf("results with the model %q are taken for the start: %t", content, got)
		}
	}
}

// programFiles returns a study with further keys below [program], and in its pack.
func programFiles(name, programKeys, packKeys string) map[string][]byte {
	return map[string][]byte{
		proposal.StudyFile: fmt.Appendf(nil, "name = %q\n[program]\nfile = 'p.toml'\n%s", name, programKeys),
		"p.toml":           []byte("metrics = ['loss']\n" + packKeys + "[[tensor]]\nname = 'w'\ndtype = 'F32'\n[[file]]\nname = 'a.py'\ntext = ''\n"),
	}
}
