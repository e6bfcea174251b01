package job

import (
	"fmt"
	"net"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/node/rounds"
	"consilium/protocol"
)

// TestFinishedStudyIsNotSlow: a node that has finished and stays for slower hospitals does not time out.
func TestFinishedStudyIsNotSlow(t *testing.T) {
	p := &Follower{last: Progress{Progress: rounds.Progress{Phase: protocol.Deal}}, since: time.Now().Add(-time.Hour)}
	if _, _, slow := p.slow(); !slow {
		t.Error("a round of an hour is not slow")
	}
	for _, last := range []rounds.Progress{{Phase: protocol.Done, Complete: true}, {Phase: protocol.Done, Ended: &node.AbortedError{}}} {
		p.last.Progress = last
		if _, _, slow := p.slow(); slow {
			t.Errorf("a study that is over is slow: %+v", last)
		}
	}
}

// The rounds before a resume have taken none of this run's time.
func TestTimeLeftAfterAResume(t *testing.T) {
	var line string
	p := &Follower{
		Hospital: &node.Hospital{Roster: nodetest.Honest(t, 3).Roster},
		Say:      func(format string, args ...any) { line = fmt.Sprintf(format, args...) },
	}

	synctest.Test(t, func(t *testing.T) {
		p.Step(Progress{Round: 90, Last: 100})
		for round := uint64(90); round < 92; round++ {
			time.Sleep(5 * time.Second)
			p.Step(Progress{Round: round, Finished: &rounds.RoundReport{Round: round}, Last: 100})
		}
	})
	if !strings.HasSuffix(line, ", 45 s left") {
		t.Errorf("with nine rounds of 5 s to go: %s", line)
	}
}

// TestWaitingGivesEachHospitalsReason: for each missing hospital people read why it cannot be reached.
func TestWaitingGivesEachHospitalsReason(t *testing.T) {
	long.SkipIfShort(t)

	f := nodetest.Honest(t, 3)
	o := f.Options(0)
	o.Dial = func(protocol.Party) []string { return []string{"/ip4/127.0.0.1/tcp/" + fmt.Sprint(closedPort(t))} }
	h, err := f.Open(0, o)
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	if err := h.Listen(); err != nil {
		t.Fatal(err)
	}
	p := &Follower{Hospital: h}
	want := regexp.MustCompile(`^h2 \(connection refused at \S+; [^)]+\), h3 \(connection refused at \S+; [^)]+\)$`)
	await.State(t, "both reasons are known", func() (string, bool) {
		text := p.describeMissing([]string{"h2", "h3"}, protocol.Status{})
		return text, want.MatchString(text)
	})
}

// closedPort returns a port on which no process listens.
func closedPort(t *testing.T) int {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port
}
