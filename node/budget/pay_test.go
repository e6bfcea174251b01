package budget

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/record"
)

func TestATrainingIsChargedOnceForEachRunAndTable(t *testing.T) {
	home := t.TempDir()
	bill := training(t, 0, 1)
	dir := filepath.Join(home, "studies", "a")
	expect := func(after string, want int, paid bool) {
		t.Helper()
		lines := linesOfStudy(t, home, bill.Hash)
		found, err := Paid(home, dir)
		require.NoError(t, err)
		if len(lines) != want || found != paid {
			t.Fatalf("after %s the record has %d charges, want %d; Paid is %v", after, len(lines), want, found)
		}
	}

	require.NoError(t, os.MkdirAll(dir, 0o700))
	if bill.inRun(dir, func(string) error { return os.ErrClosed }) == nil {
		t.Fatal("the failure of a charge is not returned")
	}
	expect("a crash before the charge", 0, false)

	require.NoError(t, bill.Pay(home, dir, Whole()))
	require.NoError(t, os.Remove(filepath.Join(dir, PaidFile)))
	expect("a crash after the charge", 1, true)
	require.NoError(t, bill.Pay(home, dir, Whole()))
	expect("the restart", 1, true)

	other := bill
	other.Table = "another"
	require.NoError(t, other.Pay(home, dir, Whole()))
	require.NoError(t, bill.Pay(home, dir, Whole()))
	expect("a run on another table, and one on the first", 2, true)

	require.NoError(t, os.RemoveAll(dir))
	require.NoError(t, os.MkdirAll(dir, 0o700))
	expect("deleting the study's folder", 2, false)
	require.NoError(t, bill.Pay(home, dir, Whole()))
	expect("beginning again", 3, true)
}

func TestATrainingThatAnEarlierReleaseChargedIsNotChargedAgain(t *testing.T) {
	home := t.TempDir()
	bill := training(t, 0, 1)
	dir := filepath.Join(home, "studies", "a")
	require.NoError(t, os.MkdirAll(dir, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, PaidFile), []byte(bill.Hash+" "+bill.Table), 0o600))
	if bill.Pay(home, dir, Whole()) == nil {
		t.Fatal("the mark counts without its line in the record")
	}

	home = t.TempDir()
	dir = filepath.Join(home, "studies", "a")
	require.NoError(t, write(home, record.Event{Kind: record.Cost, Hash: bill.Hash, Rho: bill.Charge.Rho}))
	require.NoError(t, os.MkdirAll(dir, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, PaidFile), []byte(bill.Hash+" "+bill.Table), 0o600))
	require.NoError(t, bill.Pay(home, dir, Whole()))
	if lines := linesOfStudy(t, home, bill.Hash); len(lines) != 1 {
		t.Errorf("the record has %d charges", len(lines))
	}
}
