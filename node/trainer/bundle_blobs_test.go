package trainer

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"consilium/internal/test/require"
)

func TestBinaryFilesReachTheProgramUnchanged(t *testing.T) {
	source := t.TempDir()
	weights := "\x00\x00\r\n\x00" // valid UTF-8, and not text
	require.NoError(t, os.WriteFile(filepath.Join(source, "train.py"), []byte("print()\r\n"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(source, "w.bin"), []byte(weights), 0o600))

	packed := &Bundle{Tensors: []Tensor{{Name: "w", DType: "F32", Shape: []int{1}}}}
	require.NoError(t, packed.AddFiles(source, []string{"."}))
	b, err := ParseBundle(packed.Encode())
	require.NoError(t, err)
	if len(b.Files) != 1 || len(b.Blobs) != 1 {
		t.Fatalf("texts %v, binary files %v", b.Files, b.Blobs)
	}

	direct := t.TempDir()
	sandbox := t.TempDir()
	socket := &bytes.Buffer{}
	require.NoError(t, b.CopyBlobs(direct, source))
	require.NoError(t, b.sendBlobs(socket, source))
	socket.WriteString("first frame")
	require.NoError(t, b.receiveBlobs(sandbox, socket))
	for _, folder := range []string{direct, sandbox} {
		if got, _ := os.ReadFile(filepath.Join(folder, "w.bin")); string(got) != weights || socket.String() != "first frame" {
			t.Errorf("the program finds %q, and reads %q", got, socket)
		}
	}

	require.NoError(t, os.WriteFile(filepath.Join(source, "w.bin"), []byte("other"), 0o600))
	if err := b.CopyBlobs(t.TempDir(), source); err == nil {
		t.Error("a file that has changed since it was packed is accepted")
	}

	for name, want := range map[string]string{"Train.py": "two files", "../x": "its path begins"} {
		b.Blobs[0].Name = name
		if _, err := ParseBundle(b.Encode()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a binary file named %s: %v", name, err)
		}
	}
}

// A program that was confined to its folder must not get the node to write elsewhere when it is started again.
func TestLinksInTheProgramFolderAreNotFollowed(t *testing.T) {
	source := t.TempDir()
	require.NoError(t, os.CopyFS(source, fstest.MapFS{
		"train.py":      {Data: []byte("print()")},
		"lib/layers.py": {Data: []byte("pass")},
		"weights/w.bin": {Data: []byte{0}},
	}))
	b := &Bundle{}
	require.NoError(t, b.AddFiles(source, []string{"."}))

	for link, target := range map[string]string{"train.py": "config.toml", "lib": ".", "weights": ".", libraryFolder: "."} {
		home := t.TempDir()
		folder := t.TempDir()
		require.NoError(t, os.Symlink(filepath.Join(home, target), filepath.Join(folder, link)))

		p, err := Place{Command: []string{"true"}, Folder: folder, Blobs: source}.launch(b)
		if err == nil {
			p.kill()
		}
		if written, _ := os.ReadDir(home); err == nil || len(written) > 0 {
			t.Errorf("with a link at %s the node writes %v into the home, and the error is %v", link, written, err)
		}
	}
}

func TestLargeTextsTravelAsBinaryFiles(t *testing.T) {
	folder := t.TempDir()
	b := &Bundle{}
	for name, size := range map[string]int{"vocab.json": 500 << 10, "merges.txt": 450 << 10, "model.py": 550 << 10, "config.json": 100} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(strings.Repeat("a", size)), 0o600))
	}
	require.NoError(t, b.AddFiles(folder, []string{"."}))

	if len(b.Files) != 2 || b.Files[0].Name != "config.json" || b.Files[1].Name != "model.py" || len(b.Blobs) != 2 {
		t.Errorf("%d texts, and the binary files %v", len(b.Files), b.Blobs)
	}
}
