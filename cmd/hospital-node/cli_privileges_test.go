package main

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

const serviceID, strangerID = 61001, 61002

// machine has a home that belongs to a service's account, and a folder that only root may enter.
type machine struct {
	*testing.T
	program, home, private string
}

func newMachine(t *testing.T) *machine {
	dir, err := os.MkdirTemp("", "machine") // other accounts cannot enter t.TempDir
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	m := &machine{t, filepath.Join(dir, "hospital-node"), filepath.Join(dir, "the home"), filepath.Join(dir, "root")}
	for _, folder := range []string{m.home, m.private} {
		require.NoError(t, os.Mkdir(folder, 0o700))
	}
	if os.Geteuid() != 0 || os.Chown(m.home, serviceID, serviceID) != nil {
		t.Skip("only root can act as other accounts")
	}

	require.NoError(t, os.Chmod(dir, 0o755))
	program, err := exec.LookPath("hospital-node")
	require.NoError(t, err)
	if os.Link(program, m.program) != nil {
		require.NoError(t, exec.Command("cp", program, m.program).Run())
	}
	require.NoError(t, os.CopyFS(m.private, os.DirFS(filepath.Join("..", "..", "examples", "ward"))))
	return m
}

// run types a command as an account, which root does in its own folder, and returns the output.
func (m *machine) run(uid uint32, succeeds bool, command string) string {
	m.Helper()
	cmd := exec.Command(m.program, append(strings.Fields(command), "--home", m.home)...)
	cmd.Dir = m.private
	if uid != 0 {
		cmd.Dir = filepath.Dir(m.private)
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: uid}}
	}
	said, err := cmd.CombinedOutput()
	if (err == nil) != succeeds {
		m.Fatalf("%s: %v\n%s", command, err, said)
	}
	return string(said)
}

func ownerOf(t *testing.T, name string) uint32 {
	info, err := os.Lstat(name)
	require.NoError(t, err)
	return info.Sys().(*syscall.Stat_t).Uid
}

func TestRootUsesItsOwnFolder(t *testing.T) {
	m := newMachine(t)
	m.run(0, true, "found heart --name bern --data bern.csv --address 127.0.0.1:443 --invite aachen,chur")
	m.run(0, true, "data check --data chur.csv --dictionary dictionary.toml")
	m.run(0, true, "data add chur.csv")
	m.run(0, true, "data describe aachen.csv --out drafts")
	m.run(0, true, "data add drafts/table.toml")

	require.NoError(t, os.WriteFile(filepath.Join(m.private, "model.json"), modelOfAge(t), 0o600))
	if said := m.run(0, true, "predict chur.csv --model model.json --out scored.csv"); !strings.Contains(said, "by its copy of") {
		t.Errorf("predict does not fall back on the home's copy of the mapping:\n%s", said)
	}
	if owner := ownerOf(t, filepath.Join(m.private, "scored.csv")); owner != 0 {
		t.Errorf("the predictions belong to %d", owner)
	}

	require.NoError(t, filepath.WalkDir(m.home, func(name string, _ fs.DirEntry, err error) error {
		if owner := ownerOf(t, name); owner != serviceID {
			t.Errorf("%s belongs to %d", name, owner)
		}
		return err
	}))
}

// Whoever controls the service's account must not get root to copy a file into the home, or to run a command with its rights.
func TestHomeCannotEscalatePrivileges(t *testing.T) {
	m := newMachine(t)
	m.run(0, true, "init --name bern --outbound")
	secret := filepath.Join(m.private, "bern.csv")
	mapping := filepath.Join(m.home, "table.toml")

	require.NoError(t, os.Symlink(secret, filepath.Join(m.home, "link.csv")))
	require.NoError(t, os.Symlink(m.home, filepath.Join(m.private, "..", "home")))
	m.run(0, false, "data add "+filepath.Join(m.private, "..", "home", "link.csv"))

	for _, text := range []string{`file = "` + secret + `"`, `command = ["cat", "` + secret + `"]`} {
		require.NoError(t, os.WriteFile(mapping, []byte(text), 0o644))
		said := m.run(0, false, "data add")
		if !strings.Contains(strings.ToLower(said), "permission denied") || strings.Contains(said, "chown") {
			t.Errorf("%s: %s", text, said)
		}
	}
}

func TestChownIsAdvisedOnlyForTheHome(t *testing.T) {
	m := newMachine(t)
	m.run(0, true, "init --name bern --outbound")
	if said := m.run(strangerID, false, "id"); strings.Contains(said, "chown") || !strings.Contains(said, "with sudo") {
		t.Errorf("without sudo: %s", said)
	}
	if said := m.run(serviceID, false, "data add root/bern.csv"); strings.Contains(said, "sudo") {
		t.Errorf("a file outside the home: %s", said)
	}

	require.NoError(t, os.Chown(filepath.Join(m.home, "config.toml"), 0, 0))
	if said := m.run(serviceID, false, "id"); !strings.Contains(said, "sudo chown -R 61001: '"+m.home+"'\n") {
		t.Errorf("a file of root in the home: %s", said)
	}
}

// The account can put anything into its folder, and links into others. None of that may keep root's command running as root.
func TestNoFileOfTheAccountDecidesRights(t *testing.T) {
	long.SkipIfShort(t)

	link := func(m *machine, target, name string, uid int) {
		_ = os.Remove(name) // if it exists
		require.NoError(m, os.Symlink(target, name))
		require.NoError(m, os.Lchown(name, uid, uid))
	}
	key := func(m *machine) string { return filepath.Join(m.home, "identity.key") }
	through := func(m *machine) {
		link(m, m.home, m.home+" link", serviceID)
		m.home += " link"
	}

	for name, c := range map[string]struct {
		prepare func(*machine)
		runsAs  string // empty: the command is refused
	}{
		"the key is a link to a file of root": {func(m *machine) { link(m, m.program, key(m), serviceID) }, "61001"},
		"the key is a file of root":           {func(m *machine) { require.NoError(m, os.Chown(key(m), 0, 0)) }, "61001"},
		"the key is another account's":        {func(m *machine) { require.NoError(m, os.Chown(key(m), strangerID, strangerID)) }, "61001"},
		"the home is the account's own link":  {through, "61001"},
		"a volume of root that all may write": {func(m *machine) {
			require.NoError(m, errors.Join(os.Chown(m.home, 0, 0), os.Chown(key(m), 0, 0), os.Chmod(m.home, 0o777)))
		}, "61001"},
		"the account's link leads to a folder of root": {func(m *machine) {
			require.NoError(m, errors.Join(os.Chown(m.home, 0, 0), os.Chown(key(m), 0, 0)))
			through(m)
		}, ""},
		"the account's link leads to a folder whose name is too long to examine": {func(m *machine) {
			half := strings.Repeat(strings.Repeat("x", 200)+"/", 11) // the kernel limits each link, and not their sum
			root, err := os.OpenRoot(filepath.Dir(m.home))
			require.NoError(m, err)
			defer root.Close()
			require.NoError(m, errors.Join(root.MkdirAll(half+half, 0o755), root.Rename("the home", half+half+"home")))
			link(m, half+"home", filepath.Join(root.Name(), half, "further"), serviceID)
			link(m, half+"further", m.home, serviceID)
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMachine(t)
			m.run(0, true, "init --name bern --outbound")
			who := filepath.Join(m.home, "who")
			mapping := filepath.Join(m.home, "table.toml")
			require.NoError(t, os.WriteFile(mapping, []byte(`command = ["sh", "-c", "id -u > who"]`), 0o644))
			require.NoError(t, os.Chown(mapping, serviceID, serviceID))
			c.prepare(m)

			said := m.run(0, false, "data check --dictionary dictionary.toml") // the command writes no table
			if uid, _ := os.ReadFile(who); strings.TrimSpace(string(uid)) != c.runsAs {
				t.Errorf("the account's command has run as %q: %s", uid, said)
			}
			if c.runsAs == "" && !strings.Contains(said, "name the folder itself") {
				t.Error(said)
			}
		})
	}
}

// Root names a file outside the home, but in another folder that belongs to the account.
func TestAccountCannotRedirectAPathOfRoot(t *testing.T) {
	m := newMachine(t)
	m.run(0, true, "init --name bern --outbound")
	exports := filepath.Join(m.private, "..", "exports")
	secret := filepath.Join(m.private, "bern.csv")
	require.NoError(t, os.Mkdir(exports, 0o755))
	require.NoError(t, os.Chown(exports, serviceID, serviceID))
	require.NoError(t, os.Symlink(secret, filepath.Join(exports, "export.csv")))
	require.NoError(t, os.WriteFile(filepath.Join(exports, "table.toml"), []byte(`file = "`+secret+`"`), 0o644))

	for _, file := range []string{"export.csv", "table.toml"} {
		m.run(0, false, "data add "+filepath.Join(exports, file))
	}
	m.run(0, true, "data add "+secret)
}

func TestBackupFollowsNoLinkIntoAClosedFolder(t *testing.T) {
	m := newMachine(t)
	m.run(0, true, "init --name bern --outbound")
	require.NoError(t, os.WriteFile(filepath.Join(m.private, "phrase"), []byte("correct horse battery staple"), 0o644))
	require.NoError(t, os.Symlink(filepath.Join(m.private, "phrase"), filepath.Join(m.home, "notes")))

	if said, want := m.run(0, false, "backup file.age --passphrase-file phrase"), "may not read"; !strings.Contains(said, want) {
		t.Errorf("got %v, want it to contain %q", said, want)
	}
}
