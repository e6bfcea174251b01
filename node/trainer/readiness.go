package trainer

import (
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/trainer/reads"
)

// This file finds out what would keep a hospital's training program from starting, and says how to mend it. None of that is a
// reason to refuse an approval, since the study waits until an administrator has done so.

// The remedies that a warning shares with the error of a launch.
const (
	MoreRoom         = "make room on the disk of its /tmp, or list the folder under archives in config.toml (docs/reference/script-data.md)"
	OtherInterpreter = "install the interpreter below /usr or /opt, or name another with `systemctl edit consilium-program@.service`"
)

// NoInterpreter returns the error for an interpreter that the node cannot start.
func NoInterpreter(err error) error {
	file := commandOf(err)
	if interpreter := interpreters[filepath.Ext(file)]; interpreter != "" {
		return fmt.Errorf("%s cannot be started by itself (%w): put its interpreter first, as in --program %s", file, err,
			words.Shell(interpreter+" "+words.Shell(file)))
	}
	return fmt.Errorf("the interpreter cannot be started (%w): install it, or correct program in config.toml and restart the node", err)
}

// interpreters are the usual ones, by the extension of a script.
var interpreters = map[string]string{".py": "python3", ".R": "Rscript", ".sh": "sh"}

// commandOf returns the file that exec could not start, or "".
func commandOf(err error) string {
	if notFound, is := errors.AsType[*exec.Error](err); is {
		return notFound.Name
	}
	if refused, is := errors.AsType[*fs.PathError](err); is {
		return refused.Path
	}
	return ""
}

// CheckReadiness returns the obstacles to a launch with the setting program. folder is nil if the program reads none, or none is known yet.
func CheckReadiness(program string, folder *reads.Survey) (obstacles []error) {
	if err := checkLauncher(program, folder); err != nil {
		obstacles = append(obstacles, err)
	}
	if folder != nil && folder.Unreadable > 0 { // their names may be patients'
		obstacles = append(obstacles, fmt.Errorf("%s in %s cannot be read: give the node's account permission. "+
			"Under that account, `find ! -readable` lists such files", words.Count(folder.Unreadable, "file"), words.Printable(folder.Folder)))
	}
	return obstacles
}

func checkLauncher(program string, folder *reads.Survey) error {
	command := words.SplitCommand(program)
	if len(command) == 0 {
		return nil
	}
	socket, isSandbox := strings.CutPrefix(strings.Join(command, " "), "unix:")
	if !isSandbox {
		return findInterpreter(command[0])
	}

	answer, err := ask(socket)
	switch {
	case err != nil:
		return err
	case answer.Missing != "":
		return fmt.Errorf("the sandbox does not find its interpreter %s: %s", words.Printable(answer.Missing), OtherInterpreter)
	case folder != nil && folder.InPlace:
		return reads.CheckVisible(command, folder.Folder)
	case folder != nil && answer.Room >= 0 && folder.Bytes > answer.Room:
		return fmt.Errorf("the sandbox needs a copy of %s with %s, and has room for only %s: %s", words.Printable(folder.Folder),
			words.Bytes(folder.Bytes), words.Bytes(answer.Room), MoreRoom)
	}
	return nil
}

func findInterpreter(name string) error {
	if strings.Contains(name, "/") && !filepath.IsAbs(name) { // it is relative to the program's folder, which does not exist yet
		return nil
	}
	if _, err := exec.LookPath(name); err != nil {
		return NoInterpreter(err)
	}
	return nil
}
