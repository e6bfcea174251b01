package reads

import (
	"archive/tar"
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// One sandbox serves all studies, so a folder that is mounted there is open to every study's program. The node therefore sends a copy at
// each launch, and refuses a folder that the sandbox can reach by itself. The exception is an archive: see Site.

// ProbeFrame is the type of the frame that asks a sandbox whether it can reach a folder. The path follows.
const ProbeFrame = "probe"

const (
	hidden    = "hidden\n"
	visible   = "visible\n"
	probeWait = 30 * time.Second

	startSandbox = "the administrator has to start consilium-program.socket, with the same release as the node"
)

// ErrSilentSandbox matches the error of CheckHidden if the sandbox is off. Every launch asks it again.
var ErrSilentSandbox = errors.New("the sandbox does not say")

func socketOf(command []string) (socket string, isSandbox bool) {
	return strings.CutPrefix(strings.Join(command, " "), "unix:")
}

// CheckHidden refuses a folder that the sandbox shows to all programs. It does nothing unless the command is unix:SOCKET.
func CheckHidden(command []string, folder string) error {
	socket, isSandbox := socketOf(command)
	if !isSandbox {
		return nil
	}

	answer, err := probe(socket, folder)
	switch {
	case err != nil:
		return fmt.Errorf("%w whether it hides %s from other studies (%w): %s", ErrSilentSandbox, folder, err, startSandbox)
	case answer != hidden:
		return fmt.Errorf("the sandbox shows %s to the programs of all studies. The administrator can move the folder out of /usr and /opt, "+
			"or take it out of BindReadOnlyPaths of consilium-program@.service: the node sends it to this study's program itself. "+
			"A folder that is too large for that can be listed under archives in config.toml", folder)
	}
	return nil
}

// CheckVisible refuses a folder of an archive that is missing or empty, or that the sandbox cannot reach.
func CheckVisible(command []string, folder string) error {
	if err := checkTop(folder); err != nil {
		return err
	}

	socket, _ := socketOf(command)
	answer, err := probe(socket, folder)
	switch {
	case err != nil:
		return fmt.Errorf("the sandbox does not say whether it can read %s (%w): %s", folder, err, startSandbox)
	case answer != visible:
		return fmt.Errorf("the sandbox cannot read %s, which lies in an archive of config.toml: the administrator has to add that archive "+
			"to BindReadOnlyPaths of consilium-program@.service, and a group that may read it to SupplementaryGroups", folder)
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

// Send writes the data as a tar archive, for Stage.Receive. A folder that is read in place becomes a single link.
func (d Data) Send(w io.Writer) error {
	archive := tar.NewWriter(w)
	if d.InPlace {
		return cmp.Or(archive.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: ".", Linkname: d.Folder}), archive.Close())
	}

	entries, err := d.entries()
	if err != nil {
		return err
	}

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
		case header.Typeflag == tar.TypeSymlink:
			err = st.linkFolder(header.Linkname)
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

// linkFolder shows a folder in place. One link does that, unless the program has something of its own at the path, as it has at ".".
// Then each file gets a link, since os.walk and Path.rglob would silently skip a linked subfolder.
func (st *Stage) linkFolder(folder string) error {
	if err := checkTop(folder); err != nil {
		return err
	}
	if err := st.parent.MkdirAll(path.Dir(st.target(".")), 0o700); err != nil {
		return err
	}
	if err := st.parent.Symlink(folder, st.target(".")); !errors.Is(err, fs.ErrExist) {
		return err
	}

	st.copyBudget = -1
	entries, err := list(folder)
	for i := 0; err == nil && i < len(entries); i++ {
		err = st.add(entries[i])
	}
	return err
}
