package readiness

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/node/reads"
	"consilium/internal/test/require"
)

// serve plays a sandbox with an interpreter, and returns the setting program for it.
func serve(t *testing.T, interpreter string) string {
	dir, err := os.MkdirTemp("/tmp", "sandbox") // t.TempDir may be too long for a socket
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	listener, err := net.Listen("unix", filepath.Join(dir, "s"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })

	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_, _ = bufio.NewReader(conn).ReadString('\n')
			_ = Answer(conn, interpreter, filepath.Join(dir, "not", "yet"))
			_ = conn.Close()
		}
	}()
	return "unix:" + listener.Addr().String()
}

func TestEachObstacleHasItsRemedy(t *testing.T) {
	sandbox := serve(t, "sh")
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
		{serve(t, "/no/such/python3"), nil, OtherInterpreter},
		{sandbox, nil, ""},
		{sandbox, &reads.Survey{Bytes: 1}, ""},
		{sandbox, &reads.Survey{Bytes: 1 << 60}, MoreRoom},
		{sandbox, &reads.Survey{Bytes: 1 << 60, Data: reads.Data{InPlace: true}}, ""},
	} {
		got := Check(c.program, c.folder)
		if len(got) != min(len(c.want), 1) || !strings.Contains(fmt.Sprint(got), c.want) {
			t.Errorf("%q on %#v: got %v, want %q", c.program, c.folder, got, c.want)
		}
	}
}
