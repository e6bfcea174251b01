package main

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// The account that runs the service has to be able to read what root restores.
func TestRootRestoresForTheService(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	if os.Geteuid() != 0 {
		t.Skip("only root gives files away")
	}
	const service = 12345
	dir, err := os.MkdirTemp("", "restore") // others may enter it, unlike t.TempDir
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	require.NoError(t, os.Chmod(dir, 0o755))
	run := func(args ...string) error { return exec.Command("hospital-node", args...).Run() }
	at := func(names ...string) string { return filepath.Join(append([]string{dir}, names...)...) }
	for name, phrase := range map[string]string{"right": "correct horse battery staple", "wrong": "correct horse battery stable"} {
		require.NoError(t, os.WriteFile(at(name), []byte(phrase), 0o600))
	}
	require.NoError(t, run("init", "--home", at("old"), "--outbound"))
	require.NoError(t, run("backup", at("file.age"), "--home", at("old"), "--passphrase-file", at("right")))

	for _, folder := range []string{"empty", "above"} { // the home itself, and the one in which it will be
		require.NoError(t, os.Mkdir(at(folder), 0o700))
		if err := os.Chown(at(folder), service, service); err != nil {
			t.Skip("this root may give nothing away: ", err)
		}
	}
	for _, home := range []string{at("empty"), at("above", "homes", "dresden")} {
		if run("restore", at("file.age"), "--home", home, "--passphrase-file", at("wrong")) == nil {
			t.Fatal("a wrong passphrase opens the backup")
		}
		require.NoError(t, run("restore", at("file.age"), "--home", home, "--passphrase-file", at("right")))
		require.NoError(t, filepath.WalkDir(home, func(name string, entry fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			if info, err := entry.Info(); err != nil || info.Sys().(*syscall.Stat_t).Uid != service {
				t.Errorf("%s is not the service's: %v", name, err)
			}
			return nil
		}))
		reads := exec.Command("cat", filepath.Join(home, "identity.key"))
		reads.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: service, Gid: service}}
		require.NoError(t, reads.Run())
	}
}
