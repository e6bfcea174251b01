package service

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/budget"
	"consilium/node/study"
	"consilium/node/study/proposal"
)

// firstLine begins a study that this release has written.
var firstLine = fmt.Sprintf("computation = %d\n", study.Program.Computation())

func TestAnEarlierReleaseCannotProposeAWeakerStudy(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)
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

// Release 0.18.0 has proposed the training, and this hospital has begun it and paid for its count.
func TestAnOpenTrainingOfRevision4EndsWithWhatItHasPaid(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		f.end(1)
		f.end(2)
		files := defaultTraining("old", "computation = 6\n", 3)
		files[proposal.StudyFile] = bytes.Replace(files[proposal.StudyFile], []byte("revision = 6"), []byte("revision = 4"), 1)

		const paid = 0.002
		s := f.services[0]
		require.NoError(t, s.call(t.Context(), func() (err error) {
			p := &proposal.Proposal{Files: files, Time: time.Now().UTC().Truncate(time.Second)}
			if p.Place, p.Number, err = s.book.FreePlace(s.hospital.Self, nil); err != nil {
				return err
			}
			if _, err = s.signer.propose(p); err != nil {
				return err
			}

			old := s.book.Studies()[0]
			dir := s.hospital.StudyDir(old.Hash)
			bill := budget.Bill{Study: old.Name, Hash: old.ID.String(), Charge: old.Spec.Charge()}
			return errors.Join(os.MkdirAll(dir, 0o700), bill.Pay(f.Homes[0], dir, budget.Reservation("h1")),
				bill.Pay(f.Homes[0], dir, budget.Step(1, paid)),
				s.signer.declare(proposal.Statement{Study: old.ID, Stage: proposal.Began}, ""))
		}))

		f.start(1)
		f.start(2)
		if now := f.wait(0, "old", proposal.Over).Now; !strings.Contains(now, methodIsGone) || !strings.Contains(now, "revision = 6") {
			t.Errorf("the hospital says %q, want the upgrade and the replacement", now)
		}
		if got := f.paidShare(0) * privacy.Rho(3, budget.Delta); !(math.Abs(got-paid) <= 1e-9) {
			t.Errorf("the hospital has spent ρ = %v, want %v", got, paid)
		}
	})
}
