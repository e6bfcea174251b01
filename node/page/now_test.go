package page

import (
	"strings"
	"testing"
	"time"

	"consilium/model/curve"
	"consilium/node/health"
	"consilium/node/invitation"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

func TestPausedStudyPromisesNothing(t *testing.T) {
	p := &Server{}
	l := service.Listed{Name: "net", Hash: "1", State: proposal.Running, Trains: true, Round: 12, Rounds: 504, TrainingRound: 10}
	trainings := []curve.Report{{Rounds: 500}}
	p.progress(l, trainings)
	l.TrainingRound = 127
	if v := p.progress(l, trainings); v.Text != "Round 127 of 500." || v.Left == "" {
		t.Errorf("while it runs: %+v", v)
	}

	l.Paused = &health.Pause{Online: 2, Hospitals: 4, Needed: 3, Missing: []string{"chur", "dresden"}}
	l.Now = l.Paused.Sentences("Round 127")
	v := p.progress(l, trainings)
	if v.Left != "" || v.Paused != l.Now {
		t.Errorf("in a pause: %+v", v)
	}
	title := (nowView{Running: []runningLine{{Title: "Net", Progress: v}}}).sentence()
	if want := "Net is paused."; title != want {
		t.Errorf("got %q, want %q", title, want)
	}

	text := strings.Join(consequences([]service.Listed{l}, []string{"Chur", "Dresden"}, time.Now()), " ")
	if !strings.Contains(text, l.Now) || strings.Contains(text, "goes on without") || strings.Contains(text, "not have to do") {
		t.Error(text)
	}
}

func TestAFailingProgramIsTheHeadline(t *testing.T) {
	l := service.Listed{Name: "net", State: proposal.Running, Health: &health.Report{NoUpdateSince: time.Unix(1e9, 0)}}
	v := new(Server).progress(l, nil)

	title := (nowView{Hospital: "Bern", Running: []runningLine{{Title: "Net", Progress: v}}}).sentence()
	if want := "Bern cannot compute its part of “Net”."; title != want || !strings.Contains(v.Failing, "technical contact") {
		t.Errorf("got %q and %q, want %q and whom to tell", title, v.Failing, want)
	}
}

func TestCeremonyShowsElapsedTimeAndChance(t *testing.T) {
	progress := invitation.KeyProgress{Request: "1", Line: "Making a key.", Search: &invitation.KeySearch{Seconds: 250, Chance: 0.632}}
	if text := strings.Join(describeCeremony(progress), " "); !strings.Contains(text, "4 minutes so far") || !strings.Contains(text, " 63 ") {
		t.Error(text)
	}

	progress.Paused = &health.Pause{Online: 3, Hospitals: 4, Needed: 4, Missing: []string{"chur"}}
	if text := describeCeremony(progress); text[0] != "Paused: 3 of 4 hospitals are online, and 4 are needed. It is waiting for Chur." {
		t.Error(text)
	}

	progress.Failure = &invitation.KeyFailure{}
	if text := describeCeremony(progress); text != nil {
		t.Errorf("after its end: %q", text)
	}
}

func TestNoTimeIsPromisedIfATrainingMayEndEarly(t *testing.T) {
	for mayEndEarly, want := range map[bool]string{false: "About 5 minutes left.", true: ""} {
		if got := timeLeftText(5*time.Minute, mayEndEarly); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
