package trainer

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

// A program's standard error may contain patients' values, so a sandbox does not pass it on. When the program fails, Serve sends
// the node a diagnosis instead: the type of the exception, the name of a missing module, or the constant part of a message of the
// Python library. It travels through a pipe that the node attaches to its first byte, because on the socket it could be mistaken for
// the rest of a frame that the program left unfinished. A node or a sandbox that knows no such pipe still works with the other.

const (
	maxTail       = 64 << 10 // bytes of standard error that are searched
	maxDiagnosis  = 1 << 10
	diagnosisWait = time.Second // for Serve to end after the node has disconnected
)

// tail keeps the end of what is written to it.
type tail []byte

func (t *tail) Write(p []byte) (int, error) {
	*t = append(*t, p...)
	*t = (*t)[max(0, len(*t)-maxTail):]
	return len(p), nil
}

var (
	// pythonException matches the first line that is not indented below the header of a traceback.
	pythonException = regexp.MustCompile(`(?m)^Traceback \(most recent call last\):\n(?: .*\n)+([\w.]{1,100})(?:: (.*))?$`)
	pythonModule    = regexp.MustCompile(`^(?:No module named|cannot import name '\w+' from) '([\w.]{1,100})'`)
	readerModule    = regexp.MustCompile(`(?m)^reading the table's files needs the Python module ([\w.]{1,100}):`)
	rPackage        = regexp.MustCompile(`there is no package called ['‘]([\w.]{1,100})['’]`)
)

// libraryMessages are constant parts of the messages with which the Python library ends a program. docs/reference/fit-messages.md explains each.
var libraryMessages = []string{
	"a compressed image needs a decoder that is not installed",
	"examples cannot be read",
	"consilium.fit cannot honour",
	"the variable mixes pictures with arrays or volumes on another scale",
	"the program gets no table",
	"the table has no variable",
	"there are no pooled statistics",
	"is neither a number nor a category",
	"outputs, and the outcome has",
	"it has to be a tensor with one value",
	"the model returns no loss",
	"this LightningModule steps its optimisers itself",
	`norm="group" cannot replace`,
	"autocast to float16 loses small gradients",
	"micro_batch and CONSILIUM_MICRO_BATCH are numbers of examples",
}

// diagnose describes a failure without the program's own messages.
func diagnose(failure error, stderr string) string {
	text := fmt.Sprintf("the program failed in the sandbox (%v)", failure)

	// The library's message comes first: if it has ended a DataLoader's worker, a traceback follows that says nothing of the cause.
	if module := readerModule.FindStringSubmatch(stderr); module != nil {
		return text + " for lack of the module " + module[1] + ", which reads the table's files: install it for the sandbox's interpreter"
	}
	for line := range strings.Lines(stderr) {
		if strings.HasPrefix(line, "consilium: ") || strings.HasPrefix(line, " ") { // a remark after which it went on, or source code
			continue
		}
		if i := slices.IndexFunc(libraryMessages, func(part string) bool { return strings.Contains(line, part) }); i >= 0 {
			return fmt.Sprintf("%s, and consilium said “%s”: see “When fit fails” in docs/reference/fit-messages.md", text, libraryMessages[i])
		}
	}

	if all := pythonException.FindAllStringSubmatch(stderr, -1); all != nil {
		exception := all[len(all)-1][1]
		message := all[len(all)-1][2]
		text += " with " + exception
		if module := pythonModule.FindStringSubmatch(message); module != nil &&
			(exception == "ModuleNotFoundError" || exception == "ImportError") {
			text += " for the module " + module[1] + ": install it for the sandbox's interpreter"
		}
	} else if missing := rPackage.FindStringSubmatch(stderr); missing != nil && strings.Contains(stderr, "Execution halted") {
		text += " for lack of the R package " + missing[1]
	}
	return text
}

// diagnosisWriter writes to a socket, and attaches the writing end of a pipe to the first bytes.
type diagnosisWriter struct {
	conn *net.UnixConn
	pipe *os.File // nil once it is sent
}

func (w *diagnosisWriter) Write(p []byte) (int, error) {
	if w.pipe == nil || len(p) == 0 {
		return w.conn.Write(p)
	}

	_, _, err := w.conn.WriteMsgUnix(p[:1], unix.UnixRights(int(w.pipe.Fd())), nil)
	w.pipe = nil
	if err != nil {
		return 0, err
	}
	n, err := w.conn.Write(p[1:])
	return 1 + n, err
}

// logDiagnosis copies and returns what Serve has reported, if anything, and closes the pipe.
func logDiagnosis(log io.Writer, pipe *os.File) string {
	defer pipe.Close()
	var said strings.Builder
	if log != nil && pipe.SetReadDeadline(time.Now().Add(diagnosisWait)) == nil {
		_, _ = io.CopyN(io.MultiWriter(&said, log), pipe, maxDiagnosis)
	}
	return said.String()
}

// notStarted begins the diagnosis of a failure that is the sandbox's own.
const notStarted = "the sandbox could not start the program"

// diagnoseStart describes such a failure.
func diagnoseStart(failure error) string {
	text := fmt.Sprintf("%s (%v)", notStarted, failure)
	switch {
	case durable.IsFull(failure):
		return text + ": " + MoreRoom
	case errors.As(failure, new(*exec.Error)), errors.Is(failure, fs.ErrNotExist):
		return text + ": " + OtherInterpreter
	}
	return text
}

// sandboxObstacle returns what has kept a sandbox from starting a program, given its diagnosis, or nil if the program has failed by itself.
func sandboxObstacle(socket, diagnosis string) error {
	if strings.HasPrefix(diagnosis, notStarted) {
		return errors.New(words.Printable(strings.TrimSpace(diagnosis)))
	}
	if diagnosis != "" {
		return nil
	}

	// A service manager accepts the connection even if it cannot start Serve, and a last run ends before its diagnosis is written.
	return errors.Join(CheckReadiness(socketPrefix+socket, nil)...)
}

// receivePipe reads the first byte of a socket, and the pipe that the node has attached to it. If there is none, it reads nothing
// or returns a nil pipe.
func receivePipe(socket *os.File) (first []byte, pipe *os.File) {
	first = make([]byte, 1)
	control := make([]byte, unix.CmsgSpace(4))
	n, controlLen, _, _, err := unix.Recvmsg(int(socket.Fd()), first, control, 0)
	if err != nil {
		return nil, nil
	}

	if messages, _ := unix.ParseSocketControlMessage(control[:controlLen]); len(messages) > 0 {
		if fds, _ := unix.ParseUnixRights(&messages[0]); len(fds) > 0 {
			unix.CloseOnExec(fds[0])
			pipe = os.NewFile(uintptr(fds[0]), "diagnosis")
		}
	}
	return first[:n], pipe
}
