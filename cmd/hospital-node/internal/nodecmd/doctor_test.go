package nodecmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/health"
	"consilium/node/nodetest"
	"consilium/node/store"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/node/trainer/reads"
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

func TestBeingLeftOutIsANote(t *testing.T) {
	const why = "This hospital has been left out of the last 40 sums."
	r := &doctorReport{Name: "chur", Federation: "heart"}
	r.examineNode(node.Status{Running: true, Updated: time.Now().Add(time.Hour), Health: &health.Report{LeftOut: why}}, node.Settings{})

	var printed strings.Builder
	r.print(&cli.App{Stdout: &printed})
	if want := "chur of heart works, but is being left out of the sums.\nNote: " + why; r.Problems != nil || !strings.HasPrefix(printed.String(), want) {
		t.Errorf("problems %q, and the text\n%s", r.Problems, &printed)
	}
}

func TestDoctorListsDefaultsOnlyOnRequest(t *testing.T) {
	r := &doctorReport{Settings: []setting{{"relay", "true", "config.toml"}, {"metrics", "nowhere", originDefault}}}
	for _, isVerbose := range []bool{false, true} {
		var printed strings.Builder
		r.print(&cli.App{Stdout: &printed, Verbose: isVerbose})
		if text := printed.String(); !strings.Contains(text, "relay") || strings.Contains(text, "metrics") != isVerbose {
			t.Errorf("with --verbose=%v:\n%s", isVerbose, text)
		}
	}
}

func TestDoctorWaitsForConnectionsOnlyUnderANewRoster(t *testing.T) {
	members := nodetest.Honest(t, 3).Roster
	for _, c := range []struct{ age, connects, want time.Duration }{
		{0, 3 * time.Second, 3 * time.Second}, {0, time.Hour, settlingTime}, {time.Minute, time.Hour, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			home := t.TempDir()
			lock, err := store.LockHome(home)
			require.NoError(t, err)
			defer lock.Unlock()

			begun := time.Now()
			file := filepath.Join(home, node.RosterFile)
			require.NoError(t, errors.Join(os.WriteFile(file, nil, 0o600), os.Chtimes(file, begun, begun.Add(-c.age))))
			defer time.AfterFunc(c.connects, func() {
				status := node.Status{Epoch: members.Epoch, Connected: []string{"h2", "h3"}, Updated: time.Now()}
				if err := durable.WriteJSON(filepath.Join(home, "status.json"), status); err != nil {
					t.Error(err)
				}
			}).Stop()

			awaitConnections(t.Context(), home, members)
			if waited := time.Since(begun); waited < c.want || waited > c.want+time.Second {
				t.Errorf("%+v: it waits %v", c, waited)
			}
		})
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
		r.examinePrograms(t.TempDir(), node.Settings{Program: program}, members, 1)
		if got := [2]int{len(r.Problems), len(r.Notes)}; got != want {
			t.Errorf("%q has the problems %q and the notes %q, want %v", program, r.Problems, r.Notes, want)
		}
	}
}

func TestDoctorExaminesAnArchiveUntilTheHospitalLeavesItsStudy(t *testing.T) {
	f := nodetest.Honest(t, 4)
	home := t.TempDir()
	book, err := noticelog.Read(home, f.Roster)
	require.NoError(t, err)

	files := map[string][]byte{proposal.StudyFile: []byte("name = 'ecg'\ntask = 'synthetic'\n")}
	p := &proposal.Proposal{Place: 1, Number: 1, Time: time.Now().UTC(), Files: files}
	asked := book.Sign(proposal.Notice{By: 2, Proposal: p}, f.Identities[1].Sign)
	book.Add(asked)
	study := book.Proposed(asked)
	left := book.Sign(proposal.Notice{By: 1, Statement: &proposal.Statement{Study: study.ID, Stage: proposal.No}}, f.Identities[0].Sign)

	archive := t.TempDir()
	require.NoError(t, reads.Grant(node.StudyDir(home, study.Hash), archive))
	notesAfter := func(notices string) string {
		require.NoError(t, os.WriteFile(noticelog.File(home, f.Roster), []byte(notices), 0o600))
		r := &doctorReport{}
		r.examinePrograms(home, node.Settings{Program: "unix:/no/such/socket", Archives: []string{archive}}, f.Roster, 1)
		return strings.Join(r.Notes, " ")
	}

	if got := notesAfter(fmt.Sprintf("%s\n", asked.Encode())); !strings.Contains(got, archive+" is empty") {
		t.Errorf("no note says that the archive is empty: %s", got)
	}
	if got := notesAfter(fmt.Sprintf("%s\n%s\n", asked.Encode(), left.Encode())); strings.Contains(got, archive) {
		t.Errorf("the folder of a study that the hospital has left is examined: %s", got)
	}
}
