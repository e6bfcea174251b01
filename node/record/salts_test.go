package record

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// The hospital reads its private values, also after a power cut has torn the file of salts. An export has none of them.
func TestExportCommitsToPrivateValues(t *testing.T) {
	home := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(home, saltsFile), []byte("\nTORN"), 0o600))
	written := []Event{
		{Kind: Answered, Answer: "yes", Shown: "hash-of-the-text"},
		{Kind: Began, Table: "hash-of-the-table"},
		{Kind: Ended, Result: "hash-of-the-state"},
		{Kind: Ended, Result: "salted-by-all", Salted: true, Reason: "hiv = positive concerns too few patients"},
	}
	r, err := Open(home)
	require.NoError(t, err)
	for _, e := range written {
		e.Study = "los-pilot"
		e.Hash = "5d"
		require.NoError(t, r.Append(e))
	}
	require.NoError(t, r.Close())

	read, err := Read(home)
	require.NoError(t, err)
	if !slices.EqualFunc(read, written, func(a, b Event) bool {
		return a.Shown == b.Shown && a.Table == b.Table && a.Result == b.Result && a.Reason == b.Reason
	}) {
		t.Errorf("the hospital reads %+v", read)
	}

	dir := export(t, home)
	for _, name := range []string{"receipt.txt", "record.txt"} {
		content, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(t, err)
		if text := string(content); strings.Contains(text, "hash-of") || strings.Contains(text, "hiv") || !strings.Contains(text, "salted-by-all") {
			t.Errorf("%s:\n%s", name, text)
		}
	}

	require.NoError(t, os.Remove(filepath.Join(home, saltsFile)))
	if read, err = Read(home); err != nil || len(read[1].Table) != hashLen {
		t.Errorf("without the salts the hospital reads %+v, %v", read, err)
	}
}

// An export gives the digests of other studies' lines, and all members get heads. Neither may confirm a guess of a line.
func TestEqualEventsHaveDifferentHashes(t *testing.T) {
	_, first, err := pilot()[0].encode("")
	require.NoError(t, err)
	_, second, err := pilot()[0].encode("")
	require.NoError(t, err)
	if first == second {
		t.Error("the hash of a line follows from its event")
	}
}

// A record of release 0.5.0 verifies. Its export has a valid proof, which stops before the plain hash of the result.
func TestExportWithholdsAnUnsaltedResult(t *testing.T) {
	home := t.TempDir()
	var text, hash string
	var hashes []string
	for _, e := range pilot() {
		e.Result = strings.Repeat(e.Result, 32)
		object, err := json.Marshal(e)
		require.NoError(t, err)
		body := object[:len(object)-1]
		hash = chain(hash, digestOf(body))
		hashes = append(hashes, hash)
		text += string(body) + hashKey + hash + hashEnd + "\n"
	}
	require.NoError(t, os.WriteFile(filepath.Join(home, File), []byte(text), 0o600))

	dir := export(t, home)
	receipt, err := os.ReadFile(filepath.Join(dir, "receipt.txt"))
	require.NoError(t, err)
	proof, err := os.ReadFile(filepath.Join(dir, "record.txt"))
	require.NoError(t, err)
	if both := string(receipt) + string(proof); strings.Contains(both, "9c9c9c") || !strings.Contains(both, unsaltedNote) {
		t.Error(both)
	}
	if !strings.HasSuffix(string(proof), hashes[9]+hashEnd+"\n") {
		t.Errorf("the proof does not end with line 10:\n%s", proof)
	}
}
