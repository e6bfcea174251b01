package service

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/node/study"
	"consilium/node/study/proposal"
)

// firstLine begins a study that this release has written.
var firstLine = fmt.Sprintf("computation = %d\n", study.Program.Computation())

func TestAnEarlierReleaseCannotProposeAWeakerStudy(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := federationOfFive(t, 1)
		f.proposeUnchecked(0, map[string][]byte{proposal.StudyFile: []byte("name = 'weak'\n" + small)})
		f.proposeUnchecked(0, map[string][]byte{proposal.StudyFile: []byte("name = 'sound'\nquorum = 'safe'\n" + small)})
		f.answerAll("sound", 0, 1, 2, 3, 4)

		for i := range 5 {
			if now := f.wait(i, "weak", proposal.Over).Now; !strings.Contains(now, lacksDefaults) {
				t.Errorf("hospital %d says %q, want %q", i+1, now, lacksDefaults)
			}
			f.wait(i, "sound", proposal.Finished)
		}
	})
}

func TestAStudyWithARetiredMethodEndsAndNamesTheReplacement(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		for i := 1; i < 3; i++ {
			f.end(i)
		}
		const text = "name = 'old'\ndictionary = 'd.toml'\n[analysis]\nNet = 'nnet(old ~ age, optimiser = \"lbfgs\")'\n"
		f.proposeUnchecked(0, map[string][]byte{proposal.StudyFile: []byte(text), "d.toml": []byte(askedDictionary)})

		saysWhy := func(l Listed) bool {
			return strings.Contains(l.Now, methodIsGone) && strings.Contains(l.Now, "carried-lbfgs")
		}
		f.until(0, "old", "has ended at the first hospital to upgrade", saysWhy)
		for i := 1; i < 3; i++ {
			f.start(i)
		}
		for i := range 3 {
			f.until(i, "old", "is over", func(l Listed) bool { return l.State == proposal.Over && saysWhy(l) })
			if files, err := f.services[i].Files(t.Context(), "old"); string(files[proposal.StudyFile]) != text {
				t.Errorf("hospital %d has %q (%v), want the text as it was proposed", i+1, files[proposal.StudyFile], err)
			}
		}
	})
}
