package testnet

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"consilium/model"
)

func TestProgressFoldsEqualRounds(t *testing.T) {
	for _, c := range []struct {
		name string
		each time.Duration
		want string
	}{
		{"quick", time.Millisecond, "1 3 ! 4 6 + 7 10 20 30 31"},
		{"slow", 3 * time.Second, "1 3 ! 4 6 + 7 9 10 12 14 16 18 20 22 24 26 28 30 31 33"},
	} {
		var shown []string
		first := regexp.MustCompile(`[0-9!+]+`)
		p := &Progress{Tell: func(format string, args ...any) {
			shown = append(shown, first.FindString(fmt.Sprintf(format, args...)))
		}}

		for round := uint64(1); round <= 33; round++ {
			e := Event{Time: time.Unix(1, 0).Add(time.Duration(round) * c.each), Round: round, Rounds: 33, Step: model.StepTrain}
			e.Included = []string{"a", "b", "c", "d"}
			switch {
			case round == 4:
				p.Event(Event{What: Strike, Hospital: "d", Detail: "kill", Round: round})
				fallthrough
			case round > 4 && round < 7:
				e.Included = e.Included[:3]
			case round == 7:
				p.Event(Event{What: Back, Hospital: "d", Round: round})
			case round > 30:
				e.Step = model.StepEvaluate
			}

			e.What = RoundDone
			p.Event(e)
		}

		if got := strings.Join(shown, " "); got != c.want {
			t.Errorf("%s: shown %s, want %s", c.name, got, c.want)
		}
	}
}
