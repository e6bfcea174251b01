package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestFoundWarnsOfTheMajority(t *testing.T) {
	const warning = `its smallest coalition is 1`
	found := []string{"found", "woods", "--home", filepath.Join(t.TempDir(), "a"), "--address", "127.0.0.1:4001", "--invite", "b,c,d,e"}

	if out := typeCommand(t, exitOK, found...); strings.Contains(out, warning) || !strings.Contains(out, "needs 4 of its 5") {
		t.Errorf("the default among five is not safe:\n%s", out)
	}
	out := typeCommand(t, exitOK, append(found, "--tolerate-dropouts", "2")...)
	if !strings.Contains(out, warning) || !strings.Contains(out, "needs 3 of its 5") || !strings.Contains(out, `quorum = "safe"`) {
		t.Errorf("two dropouts among five get no warning:\n%s", out)
	}
}

func TestFoundSaysWhyThreeMembersNeedMoreThanTheirQuorum(t *testing.T) {
	out := typeCommand(t, exitOK, "found", "woods", "--home", filepath.Join(t.TempDir(), "a"), "--address", "127.0.0.1:4001", "--invite", "b,c",
		"--verbose")
	if !strings.Contains(out, "needs 3 of its 3") || !strings.Contains(out, "2 of 3 members for a vote, but a sum needs 3") {
		t.Errorf("got:\n%s", out)
	}
}

func TestFoundSaysWhatTheStrictQuorumWouldGive(t *testing.T) {
	found := []string{"found", "woods", "--home", filepath.Join(t.TempDir(), "a"), "--address", "127.0.0.1:4001", "--invite", "b,c,d,e,f,g,h,i,j"}

	out := typeCommand(t, exitOK, append(found, "--tolerate-dropouts", "2")...)
	for _, want := range []string{`quorum = "strict"`, "six cheating members instead of two", "while 8 are online", "five holders"} {
		if !strings.Contains(out, want) {
			t.Errorf("want %q in:\n%s", want, out)
		}
	}

	for _, flags := range [][]string{nil, {"--tolerate-liars", "1", "--tolerate-dropouts", "1"}} {
		if out := typeCommand(t, exitOK, append(found, flags...)...); strings.Contains(out, `"strict"`) {
			t.Errorf("with %q the strict quorum gains nothing, but is advised:\n%s", flags, out)
		}
	}
}
