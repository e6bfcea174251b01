package notify

import (
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/health"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

func TestByDefaultOnlyDecisionsAreSentAndGathered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := New(t.TempDir(), node.Settings{Notify: "replaced"}, slog.New(slog.DiscardHandler))
		sent := make(chan string, 10)
		n.Send = func(_ context.Context, events, message string) error {
			sent <- time.Now().Format("04:05 ") + events + ": " + message
			return nil
		}
		n.SetPage("https://page.example")
		if slices.ContainsFunc(health.Events[1:], n.wants) {
			t.Errorf("the default is %q, want only decisions", n.settings.NotifyOn)
		}

		ctx, cancel := context.WithCancel(t.Context())
		defer synctest.Wait()
		defer cancel()
		go n.Run(ctx)

		n.Ask(&proposal.Study{Name: "first", Purpose: "Why\x1b?"}, "bern", "chur")
		want := "00:00 decision: bern asks chur to take part in the study first: \"Why\\x1b?\"\nhttps://page.example\n"
		if got := <-sent; got != want {
			t.Errorf("got %q, want %q", got, want)
		}

		for range maxLines + 7 {
			n.Ask(&proposal.Study{Name: "flood"}, "bern", "chur")
		}
		got := <-sent
		if !strings.HasPrefix(got, "01:00 decision: ") || strings.Count(got, "flood\n") != maxLines || !strings.Contains(got, "7 more") {
			t.Errorf("want one message of %d studies after a minute, got %s", maxLines, got)
		}
	})
}

func TestAStallSaysWhetherItWaitsHereAndQuotesNoError(t *testing.T) {
	const secret = "patient 4711"
	long := time.Now().Add(-time.Hour)
	connected := []service.Decision{{Hospital: "bern", Connected: true}}
	for _, c := range []struct {
		report    health.Report
		decisions []service.Decision
		want      string
	}{
		{health.Report{Failure: secret}, connected, "It waits for this hospital"},
		{health.Report{NoUpdateSince: long}, connected, "It waits for this hospital"},
		{health.Report{Awaited: map[string]health.Reason{"bern": health.Offline}}, nil, "reaches no other member"},
		{health.Report{Awaited: map[string]health.Reason{"bern": health.Failing}}, connected, "not wait for this hospital. Bern is"},
		{health.Report{}, connected, "cannot tell"},
	} {
		c.report.StalledSince = long
		studies := []service.Listed{
			{Name: "past", Hash: "1", State: proposal.Finished},
			{Name: "pilot", Hash: "2", State: proposal.Running, Now: secret, Health: &c.report, Decisions: c.decisions},
		}

		var m memory
		m.observeStudies(studies, "chur", long)
		m.observeStudies(studies, "chur", long)
		if len(m.Pending) != 1 || !strings.Contains(m.Pending[0].Text, c.want) || strings.Contains(m.Pending[0].Text, secret) {
			t.Errorf("got %q, want one event with %q", m.Pending, c.want)
		}
	}
}

func TestAMessageStaysText(t *testing.T) {
	t.Chdir(t.TempDir())
	const message = "$(touch a) `touch b`; touch c\n"
	require.NoError(t, RunCommand(t.Context(), `{ echo "$CONSILIUM_EVENT"; cat; } >out`, "ended code", message))

	got, err := os.ReadFile("out")
	require.NoError(t, err)
	if files, _ := filepath.Glob("*"); string(got) != "ended code\n"+message || len(files) != 1 {
		t.Errorf("the command has read %q and left %q, want the events, the message and one file", got, files)
	}

	if err := RunCommand(t.Context(), "seq 100000; exit 3", "", ""); err == nil || len(err.Error()) > 2*maxOutput {
		t.Errorf("want a short error of a failing command, got %.900v", err)
	}
}

func TestAHangingCommandIsKilledWithItsChildren(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, syscall.Mkfifo("pipe", 0o600))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error)
	go func() { ended <- RunCommand(ctx, "(sleep 60; echo alive) >pipe & wait", "", "") }()

	pipe, err := os.Open("pipe") // which waits for the child
	require.NoError(t, err)
	defer pipe.Close()
	cancel()
	if text, _ := io.ReadAll(pipe); <-ended == nil || len(text) > 0 {
		t.Errorf("the child has written %q, want it killed and an error", text)
	}
}
