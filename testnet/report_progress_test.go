package testnet

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
)

// playTraining tells the events of thirty training rounds between a standardisation and an evaluation. d misses rounds 4 to 6.
func playTraining(p *Progress, each time.Duration) {
	all := []string{"a", "b", "c", "d"}
	for round := uint64(0); round <= 33; round++ {
		e := Event{What: RoundDone, Time: time.Unix(1, 0).Add(time.Duration(round) * each), Round: round, Rounds: 33}
		e.Step = model.StepTrain
		e.Included = all
		e.hospitals = all
		e.trainingRounds = 30
		switch {
		case round == 0:
			e.Step = model.StepStandardise
		case round == 4:
			p.Event(Event{What: Strike, Hospital: "d", Detail: "kill", Round: round})
			fallthrough
		case round > 4 && round < 7:
			e.Included = all[:3]
		case round == 7:
			p.Event(Event{What: Back, Hospital: "d", Round: round})
		case round > 30:
			e.Step = model.StepEvaluate
		}
		p.Event(e)
	}
	p.Event(Event{What: Complete})
}

func TestProgressFoldsEqualRounds(t *testing.T) {
	for each, want := range map[time.Duration]string{
		time.Millisecond: "standardise 1 3 ! 4 6 + 7 10 20 30 evaluate",
		3 * time.Second:  "standardise 1 3 ! 4 6 + 7 9 10 12 14 16 18 20 22 24 26 28 30 evaluate evaluate",
	} {
		var shown []string
		first := regexp.MustCompile(`standardise|evaluate|[0-9!+]+`)
		playTraining(&Progress{Tell: func(format string, args ...any) {
			shown = append(shown, first.FindString(fmt.Sprintf(format, args...)))
		}}, each)

		if got := strings.Join(shown, " "); got != want {
			t.Errorf("%v a round: shown %s, want %s", each, got, want)
		}
	}
}

func TestProgressOnATerminalKeepsOneLine(t *testing.T) {
	var kept, updates []string
	playTraining(&Progress{
		Tell:   func(format string, args ...any) { kept = append(kept, fmt.Sprintf(format, args...)) },
		Status: func(line string) { updates = append(updates, line) },
	}, time.Second)

	want := []string{
		"  ! d is killed in phase describe of round 4",
		"  + d is back before round 7",
		"round 30/30     0 ms  0 bytes  sum of all 4",
	}
	if !slices.Equal(kept, want) {
		t.Errorf("kept %q", kept)
	}
	if updates[5] != "round  5/30     0 ms  0 bytes  sum without d, 25 s left" || updates[len(updates)-1] != "" {
		t.Errorf("updates %q", updates)
	}
}

// The sums with which nnet tests its network are not numbered as rounds of its training.
func TestProgressCountsTheRoundsOfANetwork(t *testing.T) {
	long.SkipIfShort(t)

	ward := merged(t, asking(t, "ward", "nnet(died ~ age + sex, rounds = 3)"), "aachen", "bern", "chur")

	var lines strings.Builder
	p := &Progress{Tell: func(format string, args ...any) { fmt.Fprintf(&lines, format+"\n", args...) }}
	_, err := askNodes(t, ward, Options{Tell: p.Event})
	require.NoError(t, err)

	if !regexp.MustCompile(`(?m)^round 1/3 (.|\n)*^round 3/3 .*\n(evaluate .*\n)+\z`).MatchString(lines.String()) {
		t.Error(&lines)
	}
}

func TestTheEvaluationAfterAnEarlyStopHasNoTimeLeft(t *testing.T) {
	var lines []string
	p := &Progress{Status: func(line string) { lines = append(lines, line) }}
	for round, step := range []string{model.StepTrain, model.StepTrain, model.StepEvaluate} {
		p.Event(Event{What: RoundDone, Time: time.Unix(int64(1+round), 0), Round: uint64(round), Step: step, trainingRounds: 100})
	}

	if len(lines) != 3 || !strings.Contains(lines[1], " left") || strings.Contains(lines[2], " left") {
		t.Errorf("only the second round has an estimate, but the lines are %q", lines)
	}
}

func TestTheSumsThatPrepareANetworkAreAlignedWithItsRounds(t *testing.T) {
	var p Progress
	prepare := p.line(Event{Step: stepPrepare, hasLoss: true})
	train := p.line(Event{Step: model.StepTrain, hasLoss: true, loss: new(0.5), trainingRounds: 300})
	if strings.Index(prepare, " ms") != strings.Index(train, " ms") {
		t.Errorf("the lines are not aligned:\n%s\n%s", prepare, train)
	}
}
