package backup

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/node/store"
)

// newHome has each kind of file that a home has, by name.
func newHome(t *testing.T) (home string, kept map[string]string) {
	t.Helper()
	home = t.TempDir()
	_, err := identity.Generate(home)
	require.NoError(t, err)
	kept = map[string]string{
		"config.toml": "name = \"bern\"\n", "record.jsonl": "{}\n{}\n", "results/one/index.html": "<p>",
		"tables/ab/rows.csv": "age\n50\n",
		"studies/cd/state":   "s", "studies/cd/result": "r",
	}
	gone := []string{
		"status.json", "joining.lock", ".config.toml.123", "studies/cd/round-000003.key", "studies/cd/parts/ef", "tables/gh.half/rows.csv",
		"studies/cd/round-000002.sum",
	}
	for name, text := range kept {
		write(t, home, name, text)
	}
	for _, name := range gone {
		write(t, home, name, "of this moment")
	}
	write(t, home, "record.jsonl", kept["record.jsonl"]+`{"half": `) // is being written
	return home, kept
}

func write(t *testing.T, home, name, text string) {
	t.Helper()
	file := filepath.Join(home, name)
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
}

func files(t *testing.T, home string) (names []string) {
	t.Helper()
	require.NoError(t, filepath.WalkDir(home, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			inside, _ := filepath.Rel(home, name)
			names = append(names, inside)
		}
		return err
	}))
	return names
}

func newKey(t *testing.T) *age.HybridIdentity {
	t.Helper()
	key, err := age.GenerateHybridIdentity()
	require.NoError(t, err)
	return key
}

// A home comes back with all that lasts, and nothing of the moment, while its node holds the lock.
func TestBackupOfARunningHome(t *testing.T) {
	home, kept := newHome(t)
	lock, err := store.LockHome(home)
	require.NoError(t, err)
	defer lock.Unlock()
	key := newKey(t)
	var file bytes.Buffer
	about := About{Hospital: "bern", Time: time.Unix(1700000000, 0).UTC()}
	count, err := Write(&file, home, about, key.Recipient())
	require.NoError(t, err)
	if bytes.Contains(file.Bytes(), []byte("config.toml")) {
		t.Error("the backup can be read")
	}

	back := filepath.Join(t.TempDir(), "new")
	got, restored, err := Restore(bytes.NewReader(file.Bytes()), back, key)
	require.NoError(t, err)
	if got != about || restored != count {
		t.Errorf("%d files of %v, written %d of %v", restored, got, count, about)
	}
	want := []string{identity.KeyFile, "lock", "restored"}
	for name, text := range kept {
		want = append(want, name)
		if data, err := os.ReadFile(filepath.Join(back, name)); err != nil || string(data) != text {
			t.Errorf("%s: %q, %v", name, data, err)
		}
	}
	slices.Sort(want)
	if has := files(t, back); !slices.Equal(has, want) {
		t.Errorf("the home has %v, expected %v", has, want)
	}
	if info, err := os.Stat(filepath.Join(back, identity.KeyFile)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the key: %v, %v", info, err)
	}
}

// Whatever is wrong with a backup leaves no home behind, and the next attempt works.
func TestRestoreRefuses(t *testing.T) {
	home, _ := newHome(t)
	key := newKey(t)
	var file bytes.Buffer
	_, err := Write(&file, home, About{}, key.Recipient())
	require.NoError(t, err)
	changed := bytes.Clone(file.Bytes())
	changed[len(changed)-100] ^= 1 // in the payload: a changed header looks like another key
	back := t.TempDir()
	for what, c := range map[string]struct {
		data []byte
		key  age.Identity
		want string
	}{
		"cut short":      {file.Bytes()[:file.Len()-20], key, "damaged, or cut short"},
		"changed":        {changed, key, "damaged, or cut short"},
		"another key":    {file.Bytes(), newKey(t), "another key or passphrase"},
		"another format": {[]byte("PK\x03\x04 something else"), key, "it is not a backup"},
	} {
		if _, _, err := Restore(bytes.NewReader(c.data), back, c.key); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want an error with %q", what, err, c.want)
		}
		if left := files(t, back); len(left) > 0 {
			t.Errorf("%s leaves %v", what, left)
		}
	}
	if _, _, err := Restore(bytes.NewReader(file.Bytes()), home, key); !errors.Is(err, ErrNotEmpty) {
		t.Errorf("over another home: %v", err)
	}
	write(t, back, stagingFolder+"/config.toml", "of a restore that was killed")
	_, _, err = Restore(bytes.NewReader(file.Bytes()), back, key)
	require.NoError(t, err)
}

// full is a disk that takes no more.
type full struct{}

func (full) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

// Whoever makes a backup is told when the disk that it goes to is full.
func TestABackupToAFullDisk(t *testing.T) {
	key, err := age.GenerateHybridIdentity()
	require.NoError(t, err)
	if _, err := Write(full{}, t.TempDir(), About{}, key.Recipient()); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("it says %v", err)
	}
}
