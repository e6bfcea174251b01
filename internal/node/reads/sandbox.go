package reads

import (
	"archive/tar"
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// One sandbox serves all studies, so a folder that is mounted there is open to every study's program. The node therefore sends a copy at
// each launch, and refuses a folder that the sandbox can reach by itself.

// ProbeFrame is the type of the frame that asks a sandbox whether it can reach a folder. The path follows.
const ProbeFrame = "probe"

const (
	hidden    = "hidden\n"
	visible   = "visible\n"
	probeWait = 30 * time.Second
)

// CheckHidden refuses a folder that the sandbox shows to all programs. It does nothing unless the command is unix:SOCKET.
func CheckHidden(command []string, folder string) error {
	socket, isSandbox := strings.CutPrefix(strings.Join(command, " "), "unix:")
	if !isSandbox {
		return nil
	}

	answer, err := probe(socket, folder)
	switch {
	case err != nil:
		return fmt.Errorf("the sandbox does not say whether it hides %s from other studies (%w): the administrator has to start "+
			"consilium-program.socket, with the same release as the node", folder, err)
	case answer != hidden:
		return fmt.Errorf("the sandbox shows %s to the programs of all studies. The administrator can move the folder out of /usr and /opt, "+
			"or take it out of BindReadOnlyPaths of consilium-program@.service: the node sends it to this study's program itself", folder)
	}
	return nil
}

func probe(socket, folder string) (string, error) {
	conn, err := net.DialTimeout("unix", socket, probeWait)
	if err != nil {
		return "", err
	}
	defer conn.Close()

	_ = conn.SetDeadline(time.Now().Add(probeWait))
	if _, err := fmt.Fprintf(conn, "{\"type\":%q,\"bytes\":%d}\n%s", ProbeFrame, len(folder), folder); err != nil {
		return "", err
	}
	return bufio.NewReader(io.LimitReader(conn, int64(len(visible)))).ReadString('\n')
}

// AnswerProbe is the sandbox's side of CheckHidden.
func AnswerProbe(w io.Writer, folder string) error {
	answer := hidden
	if unix.Access(folder, unix.X_OK) == nil || unix.Access(folder, unix.R_OK) == nil {
		answer = visible
	}
	_, err := io.WriteString(w, answer)
	return err
}

// Send writes the data as a tar archive, for Stage.Receive.
func (d Data) Send(w io.Writer) error {
	entries, err := d.entries()
	if err != nil {
		return err
	}

	archive := tar.NewWriter(w)
	if d.Table != nil {
		if err = archive.WriteHeader(&tar.Header{Name: ".", Size: int64(len(d.Table))}); err == nil {
			_, err = archive.Write(d.Table)
		}
	}
	for i := 0; err == nil && i < len(entries); i++ {
		err = entries[i].send(archive)
	}
	if err != nil {
		return fmt.Errorf("send the hospital's data to the sandbox: %w", withoutName(err))
	}
	return archive.Close()
}

func (e entry) send(archive *tar.Writer) error {
	if e.IsDir() {
		return archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: e.name})
	}
	file, err := os.Open(e.original)
	if err != nil {
		return err
	}
	defer file.Close()

	if err := archive.WriteHeader(&tar.Header{Name: e.name, Size: e.Size()}); err != nil {
		return err
	}
	_, err = io.CopyN(archive, file, e.Size())
	return err
}

// Receive is Fill for what Data.Send has written. It reads nothing beyond that.
func (st *Stage) Receive(r io.Reader) error {
	archive := tar.NewReader(r)
	for {
		header, err := archive.Next()
		switch {
		case errors.Is(err, io.EOF):
			return st.seal(nil)
		case err != nil:
		case !filepath.IsLocal(header.Name):
			err = tar.ErrInsecurePath
		case header.Typeflag == tar.TypeDir:
			err = st.parent.MkdirAll(st.target(header.Name), 0o700)
		default:
			err = st.create(header.Name, archive)
		}
		if err != nil {
			return st.seal(err)
		}
	}
}
