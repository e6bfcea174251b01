package service

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/rounds"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// hampered is work whose updates take time, or fail.
type hampered struct {
	rounds.StudyWork
	takes time.Duration
	err   error
}

func (w hampered) Update(state []byte, d rounds.Draw) (protocol.Vector, error) {
	time.Sleep(w.takes)
	if w.err != nil {
		return nil, w.err
	}
	return w.StudyWork.Update(state, d)
}

func (f *federation) hamper(i int, takes time.Duration, err error) {
	f.alter(i, func(s *Service) {
		s.options.Rounds = func(ctx context.Context, _ string, cfg *rounds.Config) context.Context {
			cfg.StudyWork = hampered{cfg.StudyWork, takes, err}
			return ctx
		}
	})
}

func TestSlowAndLeftOutHospitalsAreNamed(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.hamper(2, 6*time.Second, nil)
		f.hamper(3, 0, errors.New("no update"))
		name := f.propose(0, "name = \"pilot\"\ntask = \"synthetic\"\nrounds = 1000\n")
		f.answerAll(name, 1, 2, 3)

		const leftOut = "H4 is connected, and has been in none of the last "
		l := f.until(0, name, "names who is left out", func(l Listed) bool { return strings.Contains(l.Now, leftOut) })
		if got := l.Waited.Stragglers(); !slices.Equal(got, []string{"h3"}) || l.Outside().Waited != nil {
			t.Errorf("the stragglers are %v, want h3, and none over ssh: %+v", got, l.Waited)
		}

		await.State(t, "the status warns", func() ([]string, bool) {
			warnings := f.Hospital(0).Status().Warnings
			return warnings, strings.Contains(strings.Join(warnings, "\n"), "study pilot: "+leftOut)
		})
		for i, want := range map[int]bool{0: false, 3: true} {
			here := f.wait(i, name, proposal.Running).Health.LeftOut
			if strings.Contains(here, "left out of the last") != want || want && !strings.Contains(here, "cannot compute") {
				t.Errorf("hospital %d says of itself: %q", i+1, here)
			}
		}
		metrics := httptest.NewRecorder()
		f.Hospital(0).Monitor().ServeHTTP(metrics, httptest.NewRequest(http.MethodGet, "/metrics", nil))
		if !strings.Contains(metrics.Body.String(), "\nconsilium_study_waited_seconds{hospital=\"h3\"} ") {
			t.Error(metrics.Body)
		}

		f.end(3)
		f.until(0, name, "no longer calls it connected", func(l Listed) bool { return l.LeftOut == nil })

		f.end(0)
		f.start(0)
		if after := f.wait(0, name, proposal.Running).Waited; after == nil || after.For["h3"] < l.Waited.For["h3"] {
			t.Errorf("%+v after a restart, and %+v before", after, l.Waited)
		}
	})
}

func TestAPausedQuestionNamesStudyStop(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		stalled := f.stall(3, 0)
		for i := range 4 {
			f.addTable(i, 60)
		}
		_, _, err := f.ask([]byte(askedDictionary), "question", "[analysis]\nOld = \"glm(old ~ age, binomial)\"\n")
		require.NoError(t, err)
		f.answerAll("question", 1, 2, 3)
		stalled()
		f.end(3)

		training := f.propose(0, "name = \"pilot\"\nneeds = 3\n"+small)
		f.answerAll(training, 1, 2)
		for _, name := range []string{"question", training} {
			f.until(1, name, "names the command", func(l Listed) bool { return strings.Contains(l.Now, "`hospital-node study stop question`") })
		}

		f.answer(1, "question", false)
		f.wait(1, training, proposal.Finished)
	})
}
