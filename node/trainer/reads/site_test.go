package reads

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// sandboxSeeing returns the setting program for a sandbox that only answers probes, and sees the paths below a folder.
func sandboxSeeing(t *testing.T, bound string) string {
	dir, err := os.MkdirTemp("/tmp", "sandbox") // t.TempDir may be too long for a socket
	require.NoError(t, err)
	listener, err := net.Listen("unix", filepath.Join(dir, "s"))
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = listener.Close(), os.RemoveAll(dir) })

	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			var header struct{ Bytes int64 }
			r := bufio.NewReader(conn)
			line, _ := r.ReadBytes('\n')
			_ = json.Unmarshal(line, &header)
			folder, _ := io.ReadAll(io.LimitReader(r, header.Bytes))
			answer := hidden
			if strings.HasPrefix(string(folder), bound) {
				answer = visible
			}
			_, _ = io.WriteString(conn, answer)
			_ = conn.Close()
		}
	}()
	return "unix:" + listener.Addr().String()
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestOnlyAFolderBelowAnArchiveIsReadInPlace(t *testing.T) {
	top := folderWith(t, "disk/ct/a", "", "disk2/ct/a", "")
	expectOutput(t, top, "ln -s disk archive", "")
	archive := filepath.Join(top, "archive")
	site := NewSite(t.TempDir(), sandboxSeeing(t, top), []string{archive})

	data, err := site.Provide(top + "/disk/ct")
	if err != nil || !data.InPlace || data.Folder != archive+"/ct" {
		t.Errorf("got %+v and %v, want the path that is bound, in place", data, err)
	}
	_, err = site.Provide(top + "/disk2/ct")
	expectError(t, err, "to the programs of all studies")

	// An archive that is listed but not bound can be approved, and mended afterwards.
	site = NewSite(t.TempDir(), sandboxSeeing(t, "/usr"), []string{archive})
	require.NoError(t, site.Check(top+"/disk/ct"))
	_, err = site.Provide(top + "/disk/ct")
	expectError(t, err, "the sandbox cannot read")

	if site = NewSite(t.TempDir(), "sh", []string{archive}); site.InPlace(archive) || site.DescribeArchives() != "" {
		t.Error("an archive counts without a sandbox")
	}
}

func TestEachLaunchChecksAFolderOutsideAnArchive(t *testing.T) {
	top := folderWith(t, "ecg/a", "", "notes/a", "")
	folder := filepath.Join(top, "ecg")
	site := NewSite(t.TempDir(), "sh", nil)
	_, err := site.Provide(folder)
	require.NoError(t, err)

	_, err = NewSite(t.TempDir(), sandboxSeeing(t, top), nil).Provide(folder)
	expectError(t, err, "to the programs of all studies")

	expectOutput(t, folder, "ln -s ../notes later", "")
	_, err = site.Provide(folder)
	expectError(t, err, "symbolic link")
}

func TestALaunchReadsOnlyTheTopOfAnArchive(t *testing.T) {
	archive := folderWith(t, "ct/train/a", "")
	folder := filepath.Join(archive, "ct")
	site := NewSite(t.TempDir(), sandboxSeeing(t, archive), []string{archive})

	expectOutput(t, folder, "ln -s nowhere train/stray", "") // any walk would refuse it
	data, err := site.Provide(folder)
	require.NoError(t, err)
	expectOutput(t, receive(t, "../in/data", data).Dir, "find .. ! -type d; ls ../in/data/train", "../in/data a stray")

	for _, c := range [][2]string{{"rm -r ct/train", "is empty"}, {"rmdir ct", "cannot be read"}} {
		expectOutput(t, archive, c[0], "")
		_, err = site.Provide(folder)
		expectError(t, err, c[1])
	}
}

func receive(t *testing.T, at string, data Data) *Stage {
	st, err := (&Spec{Path: at}).NewStage(t.TempDir())
	require.NoError(t, err)
	var line bytes.Buffer
	require.NoError(t, data.Send(&line))
	require.NoError(t, st.Receive(&line))
	return st
}

func TestAnArchiveBesideTheScriptHasRealSubfolders(t *testing.T) {
	folder := folderWith(t, "train/a", "scan")
	st := receive(t, ".", Data{Folder: folder, InPlace: true})
	expectOutput(t, st.Dir, "find . -type l; cat train/a; touch train/cache", "./train/a scan")
	require.NoError(t, st.Close())
	expectOutput(t, folder, "ls train", "a")
}

func TestAGrantedFolderThatBecomesALinkIsCheckedAnew(t *testing.T) {
	top := folderWith(t, "home/key", "", "archive/moved/a", "", "archive/linking/a", "", "outside/a", "")
	expectOutput(t, top, "ln -s ../moved archive/linking/stray", "")
	site := NewSite(top+"/home", sandboxSeeing(t, top), []string{top + "/archive"})

	for target, want := range map[string]string{
		"../home": "overlaps", "linking": "symbolic link", "../outside": "all studies", "moved": "<nil>",
	} {
		expectOutput(t, top, "ln -sfn "+target+" archive/granted", "")
		_, err := site.Provide(top + "/archive/granted")
		expectError(t, err, want)
	}
}

func TestAnArchiveNeedsAnApprovalThatNamesIt(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "study")
	var archives []string
	require.NoError(t, NewSite("", "unix:s", nil).CheckApproval(dir))

	for _, archive := range []string{"/srv/ct", "/srv/mri"} {
		archives = append(archives, archive)
		site := NewSite("", "unix:s", archives)
		expectError(t, site.CheckApproval(dir), archive)
		require.NoError(t, site.Approve(dir, ""))
		require.NoError(t, site.CheckApproval(dir))
	}
	require.NoError(t, NewSite("", "unix:s", archives[1:]).CheckApproval(dir))
}
