package page

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/require"
	"consilium/node/record"
	"consilium/node/tables"
)

func TestAHospitalThatMissedARoundIsARecipient(t *testing.T) {
	events := []record.Event{
		{Kind: record.Round, Included: []string{"aachen", "bern", "chur"}},
		{Kind: record.Round, Included: []string{"aachen", "bern", "chur", "dresden"}},
	}

	const want = "Aachen, Bern, Chur and Dresden received totals over the patients of 3 or more hospitals."
	if got := describeRecipients(record.Register(events, "bern", ""), extent{}, "Bern").Lines[0]; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheRegisterSaysThatATableIsKeptOnlyWhileItIs(t *testing.T) {
	home := t.TempDir()
	folder := filepath.Join(home, tables.Folder, "5d")
	expect := func(table, want string, events ...record.Event) {
		t.Helper()
		got := strings.Join(describeErasure(home, "Bern", table, events).Lines, " ")
		if !strings.Contains(got, want) || strings.Contains(got, "keeps") != (want == "Bern keeps") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	removal := record.Event{Kind: record.Removed, Table: "5d", Person: "Anna Weber", Time: time.Date(2027, 3, 1, 9, 0, 0, 0, time.UTC)}

	expect("", "names no table")
	expect("5d", "no longer")
	expect("5d", "Anna Weber deleted it on 1 March 2027", removal)
	require.NoError(t, os.MkdirAll(folder, 0o700)) // it was imported again
	expect("5d", "Bern keeps", removal)
	require.NoError(t, os.Rename(folder, folder+".removed")) // its deletion was interrupted
	expect("5d", "Bern keeps", removal)
}
