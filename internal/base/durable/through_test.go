package durable_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
)

func expectKind(t *testing.T, name string, want fs.FileMode) {
	t.Helper()
	info, err := os.Lstat(name)
	require.NoError(t, err)
	if info.Mode().Type() != want {
		t.Errorf("%s has become %v", name, info.Mode())
	}
}

func expectText(t *testing.T, name, want string) {
	t.Helper()
	if got, err := os.ReadFile(name); err != nil || string(got) != want {
		t.Errorf("%s has %q, %v; want %q", name, got, err, want)
	}
}

func TestWriteThroughAPipe(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, syscall.Mkfifo("pipe", 0o600))
	require.NoError(t, os.Symlink("pipe", "link"))
	reader, err := os.OpenFile("pipe", os.O_RDONLY|syscall.O_NONBLOCK, 0)
	require.NoError(t, err)
	defer reader.Close()

	require.NoError(t, durable.WriteThrough("pipe", []byte("one "), 0o600))
	require.NoError(t, durable.WriteThrough("link", []byte("two"), 0o600))

	got := make([]byte, 100)
	if n, err := reader.Read(got); string(got[:n]) != "one two" {
		t.Errorf("the reader got %q, %v", got[:n], err)
	}
	expectKind(t, "pipe", fs.ModeNamedPipe)
	expectKind(t, "link", fs.ModeSymlink)
}

func TestWriteThroughLinks(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.MkdirAll("disk/inner", 0o700))
	require.NoError(t, os.Symlink("disk/inner", "folder"))
	require.NoError(t, os.Symlink("../file", "folder/second")) // disk/file, which does not exist yet
	require.NoError(t, os.Symlink("folder/second", "first"))

	require.NoError(t, durable.WriteThrough("first", []byte("old"), 0o600))
	require.NoError(t, os.Link("disk/file", "reader"))
	require.NoError(t, durable.WriteThrough("first", []byte("new"), 0o600))

	expectText(t, "disk/file", "new")
	expectText(t, "reader", "old") // the file was replaced, not rewritten in place
	expectKind(t, "first", fs.ModeSymlink)
	expectKind(t, "folder/second", fs.ModeSymlink)
}

func TestWriteThroughRefuses(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("folder", 0o700))
	require.NoError(t, os.Symlink("loop", "loop"))
	require.NoError(t, os.Symlink("unmounted/file", "nowhere"))

	for name, kind := range map[string]fs.FileMode{"folder": fs.ModeDir, "loop": fs.ModeSymlink, "nowhere": fs.ModeSymlink} {
		if durable.WriteThrough(name, []byte("x"), 0o600) == nil {
			t.Errorf("%s was written", name)
		}
		expectKind(t, name, kind)
	}
}

func TestWriteThroughKeepsRedirectedOutput(t *testing.T) {
	name := filepath.Join(t.TempDir(), "log")
	log, err := os.Create(name)
	require.NoError(t, err)
	defer log.Close()
	_, err = log.WriteString("before ")
	require.NoError(t, err)

	stdout := os.Stdout
	os.Stdout = log
	err = durable.WriteThrough(name, []byte("after"), 0o600)
	os.Stdout = stdout

	require.NoError(t, err)
	expectText(t, name, "before after")
}
