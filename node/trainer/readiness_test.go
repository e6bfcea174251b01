package trainer

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/trainer/reads"
)

// serveReadiness plays a sandbox with an interpreter that sees no folder named unbound, and returns the setting program for it.
func serveReadiness(t *testing.T, interpreter string) string {
	dir, err := os.MkdirTemp("/tmp", "sandbox") // t.TempDir may be too long for a socket
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	listener, err := net.Listen("unix", filepath.Join(dir, "s"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })

	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			var header struct {
				Type  string
				Bytes int64
			}
			r := bufio.NewReader(conn)
			line, _ := r.ReadBytes('\n')
			_ = json.Unmarshal(line, &header)
			if folder, _ := io.ReadAll(io.LimitReader(r, header.Bytes)); header.Type == reads.ProbeFrame {
				_ = reads.AnswerProbe(conn, strings.ReplaceAll(string(folder), "unbound", "absent"))
			} else {
				_ = answerReadiness(conn, interpreter, filepath.Join(dir, "not", "yet"))
			}
			_ = conn.Close()
		}
	}()
	return "unix:" + listener.Addr().String()
}

func TestEachObstacleHasItsRemedy(t *testing.T) {
	sandbox := serveReadiness(t, "sh")
	archive := t.TempDir()
	require.NoError(t, os.MkdirAll(archive+"/unbound/empty", 0o700))
	inPlace := func(folder string) *reads.Survey {
		return &reads.Survey{Bytes: 1 << 60, Folder: folder, InPlace: true}
	}

	for _, c := range []struct {
		program string
		folder  *reads.Survey
		want    string // "" for no obstacle
	}{
		{"", nil, ""},
		{"sh -e", &reads.Survey{Bytes: 1 << 60}, ""},
		{"./launch", nil, ""},
		{"/no/such/python3 -u", nil, "correct program in config.toml"},
		{"sh", &reads.Survey{Unreadable: 2}, "2 files in  cannot be read"},
		{"unix:/no/such/socket", nil, "systemctl enable --now"},
		{serveReadiness(t, "/no/such/python3"), nil, OtherInterpreter},
		{sandbox, nil, ""},
		{sandbox, &reads.Survey{Bytes: 1}, ""},
		{sandbox, &reads.Survey{Bytes: 1 << 60}, MoreRoom},
		{sandbox, inPlace(archive), ""},
		{sandbox, inPlace(archive + "/unbound"), "BindReadOnlyPaths"},
		{sandbox, inPlace(archive + "/unbound/empty"), "mount its disk"},
	} {
		got := CheckReadiness(c.program, c.folder)
		if len(got) != min(len(c.want), 1) || !strings.Contains(fmt.Sprint(got), c.want) {
			t.Errorf("%q on %#v: got %v, want %q", c.program, c.folder, got, c.want)
		}
	}
}
