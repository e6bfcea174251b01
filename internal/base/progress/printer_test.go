package progress

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// play reports thirty rounds, and returns the lines that stay. d is killed after posting in round 3, and misses rounds 4 to 6.
func play(p *Printer, each time.Duration) (lines []string) {
	p.Tell = func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	for number := 1; number <= 30; number++ {
		r := Round{Number: number, Total: 30, Hospitals: 4, Time: time.Unix(1, 0).Add(time.Duration(number) * each)}
		switch {
		case number == 3:
			p.Event('!', "round 3", "d is killed")
			r.Departed = []string{"d"}
		case number > 3 && number < 7:
			r.Missing = []string{"d"}
		}
		p.Round(r)
	}
	p.End()
	return lines
}

var runs = []string{
	"  rounds 1-2    4 hidden updates posted, their sum reconstructed",
	"! round 3       d is killed",
	"  round 3       sum of all 4: the update of d still counts",
	"  rounds 4-6    sum without d",
	"  rounds 7-30   sum of all 4",
}

func TestATerminalHasOneBarAndKeepsTheRunsOfRounds(t *testing.T) {
	var bars []string
	if lines := play(&Printer{Status: func(line string) { bars = append(bars, line) }}, time.Minute); !slices.Equal(lines, runs) {
		t.Errorf("got %q, want %q", lines, runs)
	}
	if want := "[##........] round 6 of 30, 24 min left   sum without d"; len(bars) != 31 || bars[5] != want || bars[30] != "" {
		t.Errorf("got the bars %q, want the sixth to be %q, and none in the end", bars, want)
	}
}

func TestAPipeGetsTheBarEveryFiveMinutes(t *testing.T) {
	for each, want := range map[time.Duration]int{time.Second: 0, time.Minute: 5} {
		lines := play(&Printer{}, each)
		others := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return strings.HasPrefix(line, "[") })
		if len(lines)-len(others) != want || !slices.Equal(others, runs) {
			t.Errorf("with %v a round: got %q, want %d bars among %q", each, lines, want, runs)
		}
	}
}

func TestVerboseKeepsEveryRound(t *testing.T) {
	lines := play(&Printer{IsVerbose: true}, time.Millisecond)
	if want := "round 4 of 30   sum without d"; len(lines) != 31 || lines[4] != want {
		t.Errorf("got %q, want 30 rounds with %q, and the event", lines, want)
	}
}

func TestATrainingThatMayEndEarlyHasNoTimeLeft(t *testing.T) {
	var bar string
	p := &Printer{Status: func(line string) { bar = line }}
	for number := 1; number <= 3; number++ {
		p.Round(Round{Number: number, Total: 300, MayEndEarly: true, Hospitals: 3, Time: time.Unix(int64(number), 0)})
	}
	if want := "round 3 of at most 300   sum of all 3"; bar != want {
		t.Errorf("got %q, want %q", bar, want)
	}
}
