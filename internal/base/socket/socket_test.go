package socket

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// deepFolder returns a relative path that is too long for a socket on any system.
func deepFolder(t *testing.T) string {
	t.Chdir(t.TempDir())
	dir := strings.Repeat("d", 150)
	require.NoError(t, os.Mkdir(dir, 0o700))
	return dir
}

func TestLinkShortensALongPath(t *testing.T) {
	dir := deepFolder(t)
	path, done, err := shortByLink(dir, "node.sock")
	require.NoError(t, err)
	if len(path) > maxPortablePath {
		t.Errorf("%s has more than %d bytes", path, maxPortablePath)
	}
	l, err := net.Listen("unix", path)
	require.NoError(t, err)
	defer l.Close()

	done()
	if _, err := os.Lstat(filepath.Dir(filepath.Dir(path))); err == nil {
		t.Error("the link's folder is left")
	}

	// A client makes its own link.
	path, done, err = shortByLink(dir, "node.sock")
	require.NoError(t, err)
	defer done()
	conn, err := net.Dial("unix", path)
	require.NoError(t, err)
	require.NoError(t, conn.Close())
}

func TestCloseRemovesASocketWithALongPath(t *testing.T) {
	dir := deepFolder(t)
	path := filepath.Join(dir, "node.sock")
	first, err := Listen(dir, "node.sock")
	require.NoError(t, err)
	require.NoError(t, first.Close())
	if _, err := os.Lstat(path); err == nil {
		t.Error("the socket is left")
	}

	second, err := Listen(dir, "node.sock")
	require.NoError(t, err)
	defer second.Close()
	_ = first.Close()
	if _, err := os.Lstat(path); err != nil {
		t.Errorf("closing a listener again has removed its successor: %v", err)
	}
}
