package backup

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"filippo.io/age/armor"

	"consilium/internal/test/mounting"
	"consilium/internal/test/require"
	"consilium/node/identity"
)

func read(t *testing.T, names ...string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(names...))
	require.NoError(t, err)
	return data
}

// move puts a file or folder on another disk and leaves a symbolic link in its place.
func move(t *testing.T, name string) {
	t.Helper()
	elsewhere := filepath.Join(t.TempDir(), "moved")
	require.NoError(t, os.Rename(name, elsewhere))
	require.NoError(t, os.Symlink(elsewhere, name))
}

func TestSaveFollowsLinks(t *testing.T) {
	home, kept := newHome(t)
	kept[SuspendedKeys], kept[AuthorizedKeys] = "restrict ssh-ed25519 AAAA\n", ""
	write(t, home, AuthorizedKeys, kept[SuspendedKeys])
	write(t, home, ".ssh/id_ed25519", "not the node's")
	write(t, home, "studies/cd/program/a", "")
	require.NoError(t, os.Symlink("nowhere", filepath.Join(home, "studies/cd/program/link")))
	for _, name := range []string{identity.KeyFile, "tables", "studies", "."} {
		move(t, filepath.Join(home, name))
	}

	key, err := age.GenerateHybridIdentity()
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "night.age")
	back := t.TempDir()
	_, err = Save(file, home, About{}, key.Recipient())
	require.NoError(t, err)

	var armoured bytes.Buffer
	w := armor.NewWriter(&armoured)
	_, err = w.Write(read(t, file))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	_, _, err = Restore(&armoured, back, key)
	require.NoError(t, err)

	kept[identity.KeyFile] = string(read(t, home, identity.KeyFile))
	for name, want := range kept {
		if got := string(read(t, back, name)); got != want {
			t.Errorf("%s comes back as %q", name, got)
		}
	}
	for _, name := range files(t, back) {
		if strings.Contains(name, "id_ed25519") || strings.Contains(name, "round-") {
			t.Errorf("%s is in the backup", name)
		}
	}
}

func TestAFailedSaveLeavesTheLastBackup(t *testing.T) {
	for want, harm := range map[string]func(home, disk string) error{
		"identity.key is missing": func(home, _ string) error { return os.Remove(filepath.Join(home, identity.KeyFile)) },
		"identity.key is empty":   func(home, _ string) error { return os.Truncate(filepath.Join(home, identity.KeyFile), 0) },
		"mount its disk":          func(home, _ string) error { return os.Symlink("unmounted", filepath.Join(home, "documents")) },
		"leads back":              func(home, _ string) error { return os.Symlink("..", filepath.Join(home, "results", "up")) },
		"would be lost with it":   func(home, disk string) error { return os.Symlink(disk, filepath.Join(home, "documents")) },
	} {
		home, _ := newHome(t)
		disk := t.TempDir()
		recipient := newKey(t).Recipient()
		file := filepath.Join(disk, "night.age")
		_, err := Save(file, home, About{}, recipient)
		require.NoError(t, err)
		good := read(t, file)

		require.NoError(t, harm(home, disk))
		if _, err := Save(file, home, About{}, recipient); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
		if !bytes.Equal(read(t, file), good) || len(files(t, disk)) != 1 {
			t.Errorf("%s: the disk has changed: %v", want, files(t, disk))
		}
	}
}

func TestSaveReplacesOnlyItsOwnBackups(t *testing.T) {
	bern, _ := newHome(t)
	chur, _ := newHome(t)
	file := filepath.Join(t.TempDir(), "night.age")
	recipient := newKey(t).Recipient()

	var last []byte
	for day, c := range []struct{ home, previous string }{{bern, ""}, {bern, ""}, {chur, ".previous"}, {chur, ""}, {bern, ".previous-2"}} {
		now := time.Unix(int64(day)*86400, 0)
		saved, err := Save(file, c.home, About{Time: now}, recipient)
		require.NoError(t, err)
		if strings.TrimPrefix(saved.Previous, file) != c.previous || saved.Unrecorded != nil || !Latest(c.home).Equal(now) {
			t.Fatalf("day %d: %+v, latest %v", day, saved, Latest(c.home))
		}
		if c.previous != "" && !bytes.Equal(read(t, saved.Previous), last) {
			t.Errorf("day %d: the other home's backup is lost", day)
		}
		last = read(t, file)
	}
}

func TestRootFollowsNoLinkToWhatTheServiceMayNotRead(t *testing.T) {
	home, _ := newHome(t)
	if os.Geteuid() != 0 || os.Chown(home, 12345, 12345) != nil {
		t.Skip("only root gives files away")
	}
	elsewhere := t.TempDir()
	write(t, elsewhere, "secret", "of root")
	require.NoError(t, os.Symlink(filepath.Join(elsewhere, "secret"), filepath.Join(home, "table.toml")))

	_, err := Write(&bytes.Buffer{}, home, About{}, newKey(t).Recipient())
	if want := "may not read"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func TestABackupCrossesNoMountInAWorkingFolder(t *testing.T) {
	if !mounting.Isolate(t) {
		return
	}

	home, _ := newHome(t)
	archive := t.TempDir()
	write(t, archive, "scan", "")
	write(t, home, "studies/cd/program/vocabulary", "")
	move(t, filepath.Join(home, "studies/cd/program"))
	for _, point := range []string{"studies/cd/program/images", "studies/ef/program", "results"} {
		mounting.Mount(t, filepath.Join(home, point), "--bind", archive)
	}

	all, err := listHome(home, nil)
	require.NoError(t, err)
	for name, want := range map[string]bool{
		"studies/cd/program/images/scan": false,
		"studies/ef/program/scan":        false,
		"studies/cd/program/vocabulary":  true,
		"results/scan":                   true, // the home's own folders may have disks of their own
	} {
		if slices.ContainsFunc(all, func(f homeFile) bool { return f.name == name }) != want {
			t.Errorf("%s is in the backup: want %v", name, want)
		}
	}
}
