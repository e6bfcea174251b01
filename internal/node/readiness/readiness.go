// Package readiness finds out what would keep a hospital's training program from starting, and says how to mend it.
package readiness

import (
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"

	"consilium/internal/base/words"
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

// The remedies for a sandbox that cannot start a program.
const (
	MoreRoom         = "make room on the disk of its /tmp, or let it read the folder in place (docs/reference/programs.md)"
	OtherInterpreter = "install the interpreter below /usr or /opt, or name another with `systemctl edit consilium-program@.service`"
)
