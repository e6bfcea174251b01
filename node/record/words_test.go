package record

import (
	"archive/zip"
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/require"
)

func at(hour, minute int) time.Time { return time.Date(2026, 5, 3, hour, minute, 0, 0, time.UTC) }

// pilot returns dresden's record of a study, among others.
func pilot() []Event {
	four := []string{"aachen", "bern", "chur", "dresden"}
	return []Event{
		{Time: at(7, 0), Kind: Started, Program: "0.5"},
		{Time: at(7, 1), Kind: Asked, Study: "another", Hash: "00", Hospital: "chur"},
		{Time: at(8, 0), Kind: Asked, Study: "los-pilot", Hash: "5d", Hospital: "bern", Person: "L. Keller", Purpose: "Who stays long?"},
		{Time: at(8, 5), Kind: Answered, Study: "los-pilot", Hash: "5d", Hospital: "aachen", Person: "P. Roth", Answer: "yes"},
		{Time: at(9, 0), Kind: Answered, Study: "los-pilot", Hash: "5d", Hospital: "dresden", Person: "Anna Weber", Answer: "yes"},
		{Time: at(14, 2), Kind: Began, Study: "los-pilot", Hash: "5d", Table: "7a", Rows: 1600, RowsUsed: 1338, Columns: 9,
			Counts: &Counts{Patients: 1600, Used: 1338}},
		{Time: at(14, 2), Kind: Round, Study: "los-pilot", Hash: "5d", Round: new(uint64(0)), Included: four,
			What: "row count, means and spreads", Values: 19, Sent: map[string]int64{"aachen": 700, "bern": 712}},
		{Time: at(14, 2), Kind: Refused, Hospital: "chur", Count: 1},
		{Time: at(14, 3), Kind: Round, Study: "los-pilot", Hash: "5d", Round: new(uint64(1)), Included: four,
			What: "steps of the model", Values: 55},
		// This round is repeated after a restart.
		{Time: at(14, 3), Kind: Round, Study: "los-pilot", Hash: "5d", Round: new(uint64(1)), Included: four,
			What: "steps of the model", Values: 55},
		{Time: at(14, 3), Kind: Ended, Study: "los-pilot", Hash: "5d", Result: "9c"},
		{Time: at(15, 0), Kind: Answered, Study: "another", Hash: "00", Hospital: "dresden", Answer: "no",
			Reason: "smoker is not in our ethics vote"},
	}
}

func TestSentences(t *testing.T) {
	want := []string{
		"The program started, version 0.5.",
		"Chur proposed another.",
		"L. Keller (Bern) proposed los-pilot: “Who stays long?”",
		"P. Roth (Aachen) approved los-pilot.",
		"Anna Weber (Dresden) approved los-pilot.",
		"los-pilot started with 1,338 of 1,600 patients and 9 items.",
		"los-pilot, step 1: this hospital sent 19 protected numbers: row count, means and spreads. The total covers Aachen, Bern, Chur " +
			"and Dresden. 1,412 bytes went to 2 hospitals.",
		"The program refused 1 message from Chur.",
	}
	for i, e := range pilot()[:len(want)] {
		if got := e.Sentence(); got != want[i] {
			t.Errorf("%s\nwant %s", got, want[i])
		}
	}
	for _, kind := range append(kinds, "later") { // also for an event without other fields
		if s := (Event{
			Kind:   kind,
			Study:  "los-pilot",
			Answer: "no",
		}).Sentence(); !strings.HasSuffix(s, ".") || strings.Contains(s, "  ") {
			t.Errorf("%s: %q", kind, s)
		}
	}
	if when, want := pilot()[0].When(), "3 May 2026, 07:00 UTC"; when != want {
		t.Errorf("got %q, want %q", when, want)
	}
}

// TestDecisionsAreTold: the record says which hospital approved, rejected or only followed. It also says whose own totals a yes
// accepts.
func TestDecisionsAreTold(t *testing.T) {
	for _, c := range []struct {
		event Event
		want  string
	}{
		{Event{
			Kind:     Asked,
			Hospital: "bern",
			Reveals:  []string{"chur"},
		}, "Bern proposed pilot. It shows Chur's own totals to all hospitals."},
		{Event{Kind: Answered, Hospital: "chur", Person: "Anna Weber", Answer: "yes", Reveals: []string{"chur"}},
			"Anna Weber (Chur) approved pilot, and that all hospitals see Chur's own totals."},
		{Event{
			Kind:     Answered,
			Hospital: "dresden",
			Answer:   "no",
			Reason:   "no ethics vote",
		}, "Dresden rejected pilot: “no ethics vote”."},
		{Event{
			Kind:     Answered,
			Hospital: "aachen",
			Answer:   "no",
			Follows:  true,
			Reason:   "rejected by Dresden",
		}, "Aachen took no further part in pilot: rejected by Dresden."},
	} {
		c.event.Study = "pilot"
		if got := c.event.Sentence(); got != c.want {
			t.Errorf("%s\nwant %s", got, c.want)
		}
	}
}

func receiptOf(events []Event, study string) string {
	var text string
	for _, c := range groupByStudy(events, "dresden", study) {
		text += c.text(map[string]int{"bern": 11, "aachen": 12, "chur": 10})
	}
	return text
}

func TestReceipt(t *testing.T) {
	want := `Dresden took part in los-pilot with Aachen, Bern and Chur on 3 May 2026, 14:02 to 14:03 UTC. Anna Weber approved it on 3 May 2026. The study used 1,338 of 1,600 patients and 9 items. No patient's record left the hospital.

Dresden sent 74 protected numbers in 2 steps. In these steps the hospitals saw only totals over 4 hospitals: row count, means and spreads; steps of the model. Record lines 3 to 11, confirmed by Aachen and Bern.

SHA-256 of the study:  5d
SHA-256 of the table:  7a
SHA-256 of the result: 9c
`
	if got := receiptOf(pilot(), "los-pilot"); got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
	want = `Dresden has not taken part in another. Dresden rejected it on 3 May 2026: “smoker is not in our ethics vote”.`
	if got := receiptOf(pilot(), "another"); !strings.HasPrefix(got, want) {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

func TestAReceiptCountsOnlyWhomTheStudyUsed(t *testing.T) {
	const began = 5
	for want, change := range map[string]func([]Event) []Event{
		"The table had 1,600 rows. An earlier version": func(all []Event) []Event {
			all[began].Counts = nil
			return all
		},
		"was to use 1,338 of 1,600 patients and 9 items, but": func(all []Event) []Event { return all[:began+1] },
		"but the record lists no total that includes them": func(all []Event) []Event {
			all[began+1].Included = []string{"aachen", "bern", "chur"}
			return all[:began+2]
		},
		"used 1,338 rows of 700 patients, out of 1,600 rows of 800 patients": func(all []Event) []Event {
			all[began].Counts = &Counts{Patients: 800, Used: 700}
			return all
		},
		"program was given 1,338 of 1,600 patients": func(all []Event) []Event {
			all[began].Counts.Program = true
			return all
		},
		"does not count the patients": func(all []Event) []Event {
			all[began] = Event{Time: at(14, 2), Kind: Began, Study: "los-pilot", Hash: "5d", Counts: &Counts{Program: true}}
			return all
		},
	} {
		got := receiptOf(change(pilot()), "los-pilot")
		if !strings.Contains(got, want) || strings.Contains(got, "used 1,338 of") {
			t.Errorf("%s\nwant %q", got, want)
		}
	}
}

// TestReceiptClaimsNoMore: a receipt claims only what the record says.
func TestReceiptClaimsNoMore(t *testing.T) {
	events := pilot()[:9]
	if got := receiptOf(events, "los-pilot"); !strings.Contains(got, "the record has no end of it") {
		t.Errorf("a study without an end: %s", got)
	}
	events[8].Included = []string{"bern", "chur", "dresden"}
	if got := receiptOf(events, "los-pilot"); !strings.Contains(got, "only totals over at least 3 hospitals") {
		t.Errorf("a smaller sum: %s", got)
	}
	events[8].What = "patients' values, in shares of which only the last coefficients are opened"
	if got := receiptOf(events, "los-pilot"); strings.Contains(got, "No patient's record left") {
		t.Errorf("a fit on shares: %s", got)
	}
	// training on shares
	events[8].Included = nil
	events[8].What = "shares of the rows"
	got := receiptOf(events, "los-pilot")
	if strings.Contains(got, "No patient's record "+
		"left") || !strings.Contains(got, "Dresden sent 55 protected numbers in 1 step, and the record names no total of them: shares "+
		"of the rows.") {
		t.Errorf("rows left in shares: %s", got)
	}
	events = append(pilot(), Event{Time: at(14, 2), Kind: Cost, Study: "los-pilot", Hash: "5d", Rho: 0.0306})
	if got := receiptOf(events, "los-pilot"); strings.Count(got, "Dresden took part") != 1 ||
		!strings.Contains(got, "noise in them that hides each patient, at a cost of rho = 0.0306.") {
		t.Errorf("a study with noise: %s", got)
	}
	events = append(pilot(), Event{Time: at(16, 0), Kind: Asked, Study: "los-pilot", Hash: "ee"})
	if got := receiptOf(events, "los-pilot"); !strings.Contains(got, "Dresden took part") ||
		!strings.Contains(got, "Dresden has not taken part") {
		t.Errorf("another study of that name: %s", got)
	}
}

// export unpacks the receipt of study los-pilot.
func export(t *testing.T, home string) string {
	t.Helper()
	var out bytes.Buffer
	if _, err := Export(home, "dresden", "los-pilot", &out); err != nil {
		t.Fatal(err)
	}
	z, err := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, z))
	return dir
}

// TestExportIsVerifiedByItself: an export can be verified with a shell and sha256sum, and says nothing about other studies.
func TestExportIsVerifiedByItself(t *testing.T) {
	if _, err := exec.LookPath("sha256sum"); err != nil {
		t.Skip("no sha256sum")
	}
	home := t.TempDir()
	r, err := Open(home)
	require.NoError(t, err)
	hash := ""
	for i, e := range pilot() {
		e.Purpose = Line(e.Purpose + ` back\slash "sha256":" %s é <&>`)
		require.NoError(t, r.Append(e))
		if i == 10 {
			_, hash = r.Head()
		}
	}
	results := filepath.Join(home, "results", "los-pilot")
	require.NoError(t, os.MkdirAll(results, 0o700))
	for _, name := range []string{"answer-1.csv", "results.json"} {
		require.NoError(t, os.WriteFile(filepath.Join(results, name), []byte("age"), 0o600))
	}
	dir := export(t, home)
	run := func() string {
		out, _ := exec.Command("sh", filepath.Join(dir, "verify.sh")).CombinedOutput()
		return string(out)
	}
	if got := run(); got != "none changed; line 11 has the hash "+hash+"\n" {
		t.Fatal(got)
	}
	if _, err := os.Stat(filepath.Join(dir, "results", "answer-1.csv")); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "results", "results.json")); err == nil {
		t.Error("counts that readers do not see are in the receipt")
	}
	file := filepath.Join(dir, "record.txt")
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	if strings.Contains(string(text), "chur\",\"count") || strings.Contains(string(text), "another") {
		t.Errorf("it tells of other things: %s", text)
	}
	require.NoError(t, os.WriteFile(file, bytes.Replace(text, []byte("Anna"), []byte("Anne"), 1), 0o600))
	if got, want := run(), "line 5 was changed\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	name := filepath.Join(home, File)
	text, err = os.ReadFile(name)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(name, bytes.Replace(text, []byte("Anna"), []byte("Anne"), 1), 0o600))
	if _, err := Export(home, "dresden", "los-pilot", io.Discard); err == nil || !strings.Contains(err.Error(), "line 5 was changed") {
		t.Errorf("a receipt of a changed record: %v", err)
	}
}

func TestAbandonedRoundsCostsAndSharedRecords(t *testing.T) {
	abandoned := Event{Kind: Round, Study: "los-pilot", Hash: "5d", Round: new(uint64(2)), Reason: "fewer than 3 hospitals have an update"}
	got := abandoned.Sentence()
	if want := "los-pilot, step 3 was abandoned without a total: fewer than 3 hospitals have an update."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := receiptOf(append(pilot(), abandoned), "los-pilot"); !strings.Contains(got, "No patient's record left") {
		t.Errorf("an abandoned round counts as shared records: %s", got)
	}

	cost := Event{Kind: Cost, Study: "los-pilot", Hash: "5d", Rho: 0.0306, Epsilon: 1}
	for _, got := range []string{cost.Sentence(), receiptOf(append(pilot(), cost), "los-pilot")} {
		if want := "epsilon = 1.00"; !strings.Contains(got, want) {
			t.Errorf("got %v, want it to contain %q", got, want)
		}
	}

	events := pilot()
	events[6].Records = true
	if got := receiptOf(events, "los-pilot"); strings.Contains(got, "No patient's record left") {
		t.Errorf("a fit on shares with another description: %s", got)
	}
}

func TestAReceiptWithoutStepsDoesNotDenyThatNumbersLeft(t *testing.T) {
	events := slices.DeleteFunc(pilot(), func(e Event) bool { return e.Kind == Round })
	if got := receiptOf(events, "los-pilot"); !strings.Contains(got, "may have sent protected numbers") {
		t.Errorf("a study that has begun: %s", got)
	}

	events = slices.DeleteFunc(events, func(e Event) bool { return e.Kind == Began })
	if got := receiptOf(events, "los-pilot"); !strings.Contains(got, "sent no number") {
		t.Errorf("a study that has not begun: %s", got)
	}
}

func TestAReceiptSaysWhatTotalsMayReveal(t *testing.T) {
	const (
		reconstruct = "may reconstruct the data of individual patients"
		workOut     = "may work out Chur's own totals"
	)
	training := pilot()
	training[8].What = TrainingStep
	training[9].What = TrainingStep
	revealing := pilot()
	revealing[2].Reveals = []string{"chur"}

	for name, c := range map[string]struct {
		events []Event
		want   string
	}{
		"questions":              {pilot(), ""},
		"a training":             {training, reconstruct},
		"a private training":     {append(slices.Clone(training), Event{Kind: Cost, Study: "los-pilot", Hash: "5d", Rho: 0.03}), ""},
		"reveals":                {revealing, workOut},
		"reveals, never started": {revealing[:5], ""},
	} {
		got := receiptOf(c.events, "los-pilot")
		for _, caution := range []string{reconstruct, workOut} {
			if strings.Contains(got, caution) != (caution == c.want) {
				t.Errorf("%s: want the caution %q alone:\n%s", name, c.want, got)
			}
		}
	}
}
