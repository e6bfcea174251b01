package trainer

import (
	"io/fs"
	"os/exec"
	"strings"
	"testing"
)

func TestAScriptInPlaceOfAnInterpreterGetsItsLine(t *testing.T) {
	for want, err := range map[string]error{
		"--program 'python3 train.py'":  &exec.Error{Name: "train.py", Err: exec.ErrNotFound},
		"--program 'Rscript ./train.R'": &fs.PathError{Op: "fork/exec", Path: "./train.R", Err: fs.ErrPermission},
		"install it":                    &exec.Error{Name: "python3.12", Err: exec.ErrNotFound},
	} {
		if got := NoInterpreter(err).Error(); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
