package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestFoundAdvisesFewerDropoutsForAKey(t *testing.T) {
	var invited []string
	for i := range 19 {
		invited = append(invited, fmt.Sprintf("h%02d", i+2))
	}
	found := []string{"found", "woods", "--home", filepath.Join(t.TempDir(), "h01"), "--address", "127.0.0.1:4001", "--invite", strings.Join(invited, ",")}

	if out := typeCommand(t, exitOK, found...); !strings.Contains(out, "repeat this command with --tolerate-dropouts 7") {
		t.Errorf("twenty members get no advice:\n%s", out)
	}
	if out := typeCommand(t, exitOK, append(found, "--tolerate-dropouts", "7")...); strings.Contains(out, "repeat this command") {
		t.Errorf("the advice does not help:\n%s", out)
	}
}
