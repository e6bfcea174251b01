package node

import (
	"slices"
	"testing"
)

func TestLowDiskIsLoggedOnce(t *testing.T) {
	var w warnings
	if !w.isNew("the disk of /home has 90 MB left") || w.isNew("the disk of /home has 89 MB left") || w.isNew(diskFullText("/home")) {
		t.Error("a low disk is not logged exactly once")
	}
	if !w.isNew("identity.key can be read by everybody") {
		t.Error("it hides another warning")
	}
}

func TestAFullDiskReplacesTheLastFigureInTheStatus(t *testing.T) {
	full := diskFullText("home")
	got := withDiskWarning([]string{diskWarningPrefix + "home has 69 MB left", "the clock is off"}, full)
	if !slices.Equal(got, []string{"the clock is off", full}) {
		t.Errorf("the status warns %q", got)
	}
}
