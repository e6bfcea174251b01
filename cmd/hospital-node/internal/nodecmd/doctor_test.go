package nodecmd

import (
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/node/health"
	"consilium/node"
	"consilium/node/nodetest"
)

func TestDoctorComparesClocks(t *testing.T) {
	names := []string{"a", "b", "c"}
	for _, c := range []struct {
		clocks map[string]float64
		want   string // of the one problem, or none
	}{
		{map[string]float64{"a": 0.2, "b": -0.1, "c": 3}, ""},
		{map[string]float64{"a": 0.2, "b": -7200, "c": 3}, ""}, // b's is wrong
		{map[string]float64{"a": -7200, "b": -7201, "c": -7199}, "clock is 2 h ahead of those of the 3 others"},
		{map[string]float64{"a": 300}, "clock is 5 min behind that of a"},
		{map[string]float64{"a": -31536000, "b": -31536000}, "clock is 365 days ahead of those of the 2 others"},
	} {
		r := &doctorReport{}
		r.examineOthers(node.Status{Connected: names, Clocks: c.clocks})
		if got := strings.Join(r.Problems, "\n"); c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%v: %q, want %q", c.clocks, got, c.want)
		}
	}
}

func TestDoctorNotesAnIgnoredKernel(t *testing.T) {
	for name, notes := range map[string]int{"": 0, "portable": 0, "portabel": 1} {
		t.Setenv("CONSILIUM_KERNEL", name)
		r := &doctorReport{}
		r.examineKernel()
		if len(r.Notes) != notes {
			t.Errorf("CONSILIUM_KERNEL=%s: notes %q, want %d", name, r.Notes, notes)
		}
	}
}

func TestDoctorFollowsTheStudy(t *testing.T) {
	study := &health.Report{Study: "pilot", Stage: health.Running, LastSum: time.Now().Add(-3 * time.Hour)}
	status := node.Status{Running: true, Updated: time.Now().Add(time.Hour), Health: study}

	r := &doctorReport{}
	r.examineNode(status, node.Settings{})
	if want := "Study pilot is running. The last sum was 3 hours ago."; r.Problems != nil || !slices.Contains(r.Notes, want) {
		t.Errorf("problems %q and notes %q, want only the note %q", r.Problems, r.Notes, want)
	}

	study.StalledSince = study.LastSum
	study.Failure = "the table is missing"
	r.examineNode(status, node.Settings{})
	if len(r.Problems) != 1 || !strings.Contains(r.Problems[0], study.Failure) {
		t.Errorf("problems %q, want this node's failure", r.Problems)
	}
}

// The other hospitals continue, so the study is not stalled.
func TestFailingUpdatesAreAProblem(t *testing.T) {
	s := node.Status{Updated: time.Now(), Health: &health.Report{Study: "pilot", NoUpdateSince: time.Now()}}
	if got := strings.Join(problemsOf(s), "\n"); !strings.Contains(got, "cannot compute its updates for study pilot") {
		t.Errorf("got the problems %q, want one about the updates", got)
	}
}

func TestDoctorReportsWhatKeepsProgramsFromStarting(t *testing.T) {
	members := nodetest.Honest(t, 3).Roster
	for program, want := range map[string][2]int{ // problems and notes
		"":                     {0, 0},
		"sh":                   {0, 0},
		"no-such-python":       {0, 1}, // the node may have another PATH
		"/no/such/python3":     {0, 1},
		"unix:/no/such/socket": {0, 1},
	} {
		r := &doctorReport{}
		r.examinePrograms(t.TempDir(), node.Settings{Program: program}, members)
		if got := [2]int{len(r.Problems), len(r.Notes)}; got != want {
			t.Errorf("%q has the problems %q and the notes %q, want %v", program, r.Problems, r.Notes, want)
		}
	}
}
