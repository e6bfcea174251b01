package main

import (
	"encoding/json"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

func TestEventsAreCondensed(t *testing.T) {
	var events, out, times, deferred strings.Builder
	events.WriteString("go: downloading\n")
	for _, e := range []event{
		{Action: "build-output", Output: "a.go:1:1: undefined: x\n"},
		{"output", "good", "TestA", "=== RUN   TestA\n", 0, ""},
		{"output", "good", "TestA", "    a_test.go:1: of no interest\n", 0, ""},
		{"output", "bad", "TestB", "    b_test.go:1: got 1, ", 0, ""},
		{"output", "bad", "TestB", "want 2\n", 0, ""},
		{"output", "bad", "TestC", "    c_test.go:1: of no interest\n", 0, ""},
		{"output", "bad", "TestC", "    level=INFO msg=\"of no interest\"\n", 0, ""},
		{"output", "bad", "TestC", "WARNING: DATA RACE\n", 0, ""},
		{"pass", "bad", "TestC", "", 0, ""},
		{"pause", "good", "TestA/parallel", "", 0, ""},
		{"pass", "good", "TestA/serial", "", 1, ""},
		{"pass", "good", "TestA/parallel", "", 3, ""},
		{"pass", "good", "TestA", "", 2, ""},
		{"output", "good", "TestS", "    a_test.go:9: no R here\n", 0, ""},
		{"skip", "good", "TestS", "", 0, ""},
		{"skip", "good", "TestPartly/one", "", 0, ""},
		{"skip", "good", "TestPartly/two", "", 0, ""},
		{"attr", "good", "TestShrunk/sample", "", 0, long.Deferred},
		{"attr", "good", "TestLong", "", 0, long.Excused},
		{"skip", "good", "TestLong", "", 0, ""},
		{"output", "good", "", "PASS\n", 0, ""},
		{"output", "good", "", "ok  \tgood\t5s\n", 0, ""},
		{"pass", "good", "", "", 5, ""},
		{"output", "bad", "TestB", "--- FAIL: TestB (4.00s)\n", 0, ""},
		{"fail", "bad", "TestB", "", 4, ""},
		{"output", "bad", "TestD", "    d_test.go:1: it hangs\n", 0, ""},
		{"output", "bad", "TestD", "panic: test timed out\n", 0, ""},
		{"output", "bad", "", "FAIL\tbad\t9s\n", 0, ""},
		{"fail", "bad", "", "", 9, ""},
		{"output", "killed", "", "last words\n", 0, ""},
	} {
		require.NoError(t, json.NewEncoder(&events).Encode(e))
	}

	c := condenser{out: &out, times: &times, deferred: &deferred, printsSkipped: true}
	require.NoError(t, c.read(strings.NewReader(events.String())))

	want := `go: downloading
a.go:1:1: undefined: x
--- SKIP: TestS (0.00s)
    a_test.go:9: no R here
--- SKIP: TestPartly/one (0.00s)
--- SKIP: TestPartly/two (0.00s)
--- EXCUSED: TestLong (0.00s)
ok  	good	5s
--- FAIL: TestB (4.00s)
    b_test.go:1: got 1, want 2
--- UNFINISHED: TestD
    d_test.go:1: it hangs
WARNING: DATA RACE
panic: test timed out
FAIL	bad	9s
last words
`
	if out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &out, want)
	}
	if want := "3.00 good TestA/parallel\n2.00 good TestA\n4.00 bad TestB\n"; times.String() != want {
		t.Errorf("got the times\n%s\nwant\n%s", &times, want)
	}
	if want := "good ^(TestS|TestPartly|TestShrunk)$\nbad .\nkilled .\n"; deferred.String() != want {
		t.Errorf("got the deferred tests\n%s\nwant\n%s", &deferred, want)
	}
}
