package nodecmd

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/datacmd"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/tables"
)

// tableHome is a home whose configured table is export.csv.
type tableHome struct {
	t   *testing.T
	dir string
}

func newTableHome(t *testing.T) tableHome {
	h := tableHome{t, t.TempDir()}
	h.write(node.SettingsFile, "name = 'bern'\ndata = 'export.csv'\n")
	h.export("export.csv", 40)
	return h
}

func (h tableHome) write(file, text string) {
	require.NoError(h.t, os.WriteFile(filepath.Join(h.dir, file), []byte(text), 0o600))
}

func (h tableHome) export(file string, patients int) {
	text := "id,alk\n"
	for i := range patients {
		text += fmt.Sprintf("%d,%d\n", 1000+i, 50+i)
	}
	h.write(file, text)
}

func (h tableHome) addData(file string) {
	cmd := datacmd.New(&cli.App{Stdout: io.Discard, Stderr: io.Discard})
	cmd.SetArgs([]string{"add", "--home", h.dir, filepath.Join(h.dir, file)})
	require.NoError(h.t, cmd.ExecuteContext(h.t.Context()))
}

func (h tableHome) notesOnTable() string {
	var r doctorReport
	r.examineTable(h.t.Context(), h.dir)
	return strings.Join(r.Notes, "\n")
}

func (h tableHome) expectNotes(wanted ...string) {
	h.t.Helper()
	notes := h.notesOnTable()
	for _, want := range wanted {
		if !strings.Contains(notes, want) {
			h.t.Errorf("want %q in:\n%s", want, notes)
		}
	}
}

func TestOnlyAChangedExportIsNoted(t *testing.T) {
	h := newTableHome(t)
	expectSilence := func(when string) {
		if notes := h.notesOnTable(); notes != "" {
			t.Errorf("%s: %s", when, notes)
		}
	}

	h.export("march.csv", 55)
	h.addData("march.csv")
	expectSilence("although the configured file was not imported last")

	// A drafted mapping names the snapshot's copy of the rows.
	copied, _ := tables.Latest(h.dir)
	h.write("draft.toml", fmt.Sprintf("file = %q\n", copied.Rows()))
	h.addData("draft.toml")
	h.export("march.csv", 54)
	h.expectNotes("march.csv has changed", "data add "+filepath.Join(h.dir, "march.csv"))
	h.addData("march.csv")
	expectSilence("after the import")

	old, _ := tables.Latest(h.dir)
	want := tables.Describe(old) + old.Origin()
	old.Cut.Rows = 0
	old.Cut.Source = ""
	if got := tables.Describe(old) + old.Origin(); got != want {
		t.Errorf("a snapshot of 0.10.0 is %q, want %q", got, want)
	}

	h.write("query.toml", `command = ["sh", "-c", "echo >>runs; cat export.csv"]`)
	h.addData("query.toml")
	expectSilence("for a command")
	if runs, _ := os.ReadFile(filepath.Join(h.dir, "runs")); len(runs) != 1 {
		t.Errorf("the command has run %d times, want once", len(runs))
	}
}

func TestDoctorNotesAMissingTable(t *testing.T) {
	h := newTableHome(t)
	require.NoError(t, os.Rename(filepath.Join(h.dir, "export.csv"), filepath.Join(h.dir, "moved.csv")))
	h.expectNotes("export.csv is missing")

	h.addData("moved.csv")
	current, _ := tables.Latest(h.dir)
	require.NoError(t, current.Remove(h.dir, "Office"))
	h.expectNotes("snapshot has been removed", "data add")
}
