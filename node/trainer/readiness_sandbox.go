package trainer

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// ReadinessFrame is the type of the frame that asks a sandbox about itself. It has no body.
const ReadinessFrame = "ready"

const (
	answerWait = 10 * time.Second
	maxAnswer  = 4 << 10
)

// sandbox is what a sandbox says of itself.
type sandbox struct {
	Missing string `json:"missing,omitempty"` // its interpreter, if it cannot find that
	Room    int64  `json:"room"`              // free bytes for a program's files and data; -1 if unknown
}

// ask puts the question to the sandbox behind a socket.
func ask(socket string) (s sandbox, err error) {
	conn, err := net.DialTimeout("unix", socket, answerWait)
	if err != nil {
		return s, sandboxOff(err)
	}
	defer conn.Close()

	_ = conn.SetDeadline(time.Now().Add(answerWait))
	if _, err = fmt.Fprintf(conn, "{\"type\":%q,\"bytes\":0}\n", ReadinessFrame); err == nil {
		err = json.NewDecoder(io.LimitReader(conn, maxAnswer)).Decode(&s)
	}
	if err != nil {
		return s, fmt.Errorf("the sandbox at %s does not answer: `journalctl -u 'consilium-program@*'` says why. "+
			"It has to run the same release as the node", socket)
	}
	return s, nil
}

// sandboxOff adds the remedy to the error of dialling a sandbox.
func sandboxOff(err error) error {
	return fmt.Errorf("the sandbox cannot be reached (%w): switch it on with `systemctl enable --now consilium-program.socket`", err)
}

// answerReadiness is the sandbox's side of Check. folder is where it runs programs, and need not exist yet.
func answerReadiness(w io.Writer, interpreter, folder string) error {
	s := sandbox{Room: room(folder)}
	if _, err := exec.LookPath(interpreter); err != nil {
		s.Missing = interpreter
	}
	return json.NewEncoder(w).Encode(s)
}

func room(folder string) int64 {
	var disk unix.Statfs_t
	for unix.Statfs(folder, &disk) != nil {
		parent := filepath.Dir(folder)
		if parent == folder {
			return -1
		}
		folder = parent
	}
	if disk.Blocks == 0 { // a tmpfs without a limit
		return -1
	}
	return int64(disk.Bavail) * int64(disk.Bsize)
}
