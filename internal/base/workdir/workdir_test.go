package workdir

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func write(t *testing.T, folder, name, text string) {
	t.Helper()
	path := filepath.Join(folder, name)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
}

// project returns a folder with a script, a small and a large file of data, and a file beside the folder.
func project(t *testing.T) *Source {
	root := filepath.Join(t.TempDir(), "project")
	write(t, root, "train.py", "script ")
	write(t, root, "data/small", "small ")
	write(t, root, "data/large", strings.Repeat("L", maxCopiedFile+1))
	write(t, root, "../beside", "beside ")

	s, err := Scan(root)
	require.NoError(t, err)
	return s
}

func clone(t *testing.T, s *Source) *Folder {
	f, err := s.Clone(t.TempDir())
	require.NoError(t, err)
	return f
}

func (f *Folder) expect(t *testing.T, script, want string) {
	t.Helper()
	f.run(t, want, "sh", "-c", script)
}

func (f *Folder) run(t *testing.T, want string, command ...string) {
	t.Helper()
	command = f.Command(command)
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir = f.Path
	if got, err := cmd.CombinedOutput(); err != nil || string(got) != want {
		t.Errorf("%s: got %q and %v, want %q", command, got, err, want)
	}
}

func TestClonesReadTheSameFilesAndWriteTheirOwn(t *testing.T) {
	s := project(t)
	warnings := s.Watch()
	for range 2 {
		f := clone(t, s)
		f.expect(t, "cat train.py ../beside; test -L data/large && head -c 1 data/large", "script beside L")
		f.expect(t, "for f in cache data/cache $TMPDIR/cache data/small; do printf x >> $f; cat $f; done", "xxxsmall x")
	}
	if got := warnings(); got != nil {
		t.Errorf("got the warnings %q, want none", got)
	}

	clone(t, s).expect(t, "echo >> data/large", "")
	if got := warnings(); len(got) != 1 || !strings.Contains(got[0], "data/large") {
		t.Errorf("got the warnings %q, want one on the shared file", got)
	}
}

func TestWrittenFilesAreSavedAndAllButCodeRestored(t *testing.T) {
	s := project(t)
	trained := clone(t, s)
	trained.expect(t, "rm data/large; mkdir __pycache__; for f in data/large scaler train.py __pycache__/a; do printf 'new ' > $f; done", "")

	out := t.TempDir()
	write(t, out, SavedFolder+"/stale", "of an earlier training")
	require.NoError(t, trained.Save(out))
	var saved []string
	require.NoError(t, walkFiles(filepath.Join(out, SavedFolder), func(name string, _ fs.FileInfo) error {
		saved = append(saved, name)
		return nil
	}))
	if want := []string{"data/large", "scaler", "train.py"}; !slices.Equal(saved, want) {
		t.Errorf("saved %v, want %v", saved, want)
	}

	predicting := clone(t, s)
	require.NoError(t, predicting.Restore(out))
	predicting.expect(t, "cat data/large scaler train.py", "new new script ")
	clone(t, s).expect(t, "head -c 1 data/large", "L")
}

func TestTheDigestCoversWhatTheProgramReads(t *testing.T) {
	root := filepath.Join(t.TempDir(), "project")
	write(t, root, "../scripts/train.py", `load("data/start.pt", ".conf/a.yaml", "weights (1).pt")`)
	write(t, root, "env/pyvenv.cfg", "home")
	write(t, root, "../library/a.py", "a")
	require.NoError(t, os.Symlink("../library", filepath.Join(root, "linked")))
	require.NoError(t, os.Symlink(".", filepath.Join(root, "loop")))
	digest := func() []byte {
		return Digest(root, []string{"python3", "../scripts/train.py"}, func(path string) bool { return filepath.Base(path) == "out" })
	}

	for name, matters := range map[string]bool{
		"models/deep/net.py": true, "conf/base.yaml": true, "data/start.pt": true, "../scripts/lib/a.py": true, "../library/a.py": true,
		".conf/a.yaml": true, "weights (1).pt": true,
		"notes.md": false, "sweep.log": false, "out/run.json": false, "env/lib/a.py": false, "__pycache__/a.pyc": false, ".idea/a.json": false,
	} {
		before := digest()
		write(t, root, name, "edited")
		if changed := !bytes.Equal(before, digest()); changed != matters {
			t.Errorf("editing %s changes the digest: %v, want %v", name, changed, matters)
		}
	}
}

func TestAScriptOutsideTheWorkingFolderHasItsOwnCache(t *testing.T) {
	top := t.TempDir()
	write(t, top, "tables/a.csv", "rows")
	write(t, top, "code/train.sh", `cd "$(dirname "$0")"; printf x >> cache; cat cache`)

	for _, script := range []string{"../code/train.sh", filepath.Join(top, "code/train.sh")} {
		s, err := Scan(filepath.Join(top, "tables"), "sh", script)
		require.NoError(t, err)
		out := t.TempDir()
		for range 2 {
			f := clone(t, s)
			f.run(t, "x", "sh", script)
			require.NoError(t, f.Save(out))
		}

		predicting := clone(t, s)
		require.NoError(t, predicting.Restore(out))
		predicting.run(t, "xx", "sh", script)
	}
}

func TestACloneOfACloneHasItsOwnTemporaryFolder(t *testing.T) {
	s := project(t)
	inner := clone(t, s)
	inner.run(t, inner.temp+"\n", clone(t, s).Command([]string{"printenv", "TMPDIR"})...)
}
