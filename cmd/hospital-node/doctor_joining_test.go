package main

import (
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// Before there is a roster, doctor still tests the port and the hospital that has invited this one.
func TestDoctorWhileJoining(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	bern := filepath.Join(t.TempDir(), "bern")
	chur := filepath.Join(t.TempDir(), "chur")
	invitations := typeCommand(t, exitOK, "found", "heart", "--home", bern, "--address", taken.Addr().String(), "--invite", "chur,aachen")

	if out := typeCommand(t, exitInput, "doctor", "--home", bern); !strings.Contains(out, "the port is in use") ||
		!strings.Contains(out, "Waiting for chur and aachen to join") {
		t.Errorf("at the founder: %s", out)
	}
	require.NoError(t, taken.Close())

	typeCommand(t, exitOK, "join", regexp.MustCompile(`hn1-\w+`).FindString(invitations), "--home", chur)
	if out := typeCommand(t, exitRefused, "doctor", "--home", chur); !strings.Contains(out, "bern cannot be reached: connection refused") {
		t.Errorf("at the invited hospital: %s", out)
	}
}
