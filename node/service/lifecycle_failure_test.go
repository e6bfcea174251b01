package service

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
	"testing"

	"consilium/internal/base/durable"
	"consilium/protocol"
)

func TestEveryFailureButAShortageIsAnAttempt(t *testing.T) {
	for cause, want := range map[syscall.Errno]int{
		syscall.ENOSPC: 2,
		syscall.EDQUOT: 2,
		syscall.EROFS:  2,
		syscall.EMFILE: 2,
		syscall.ENFILE: 2,
		syscall.EACCES: 3,
		syscall.ENOENT: 3,
		syscall.EIO:    3,
	} {
		life := newLife(t.TempDir(), protocol.Hash{}, nil)
		life.fail(errors.New("the table is odd"))
		life.fail(&fs.PathError{Op: "open", Path: "state", Err: cause})
		life.fail(errors.New("the table is odd"))
		if got := life.Failure().Attempts; got != want {
			t.Errorf("%q between two other failures makes %d attempts, want %d", cause, got, want)
		}
	}
}

func TestAProgramThatExitsOnAFullDiskMakesNoAttempt(t *testing.T) {
	home := t.TempDir()
	life := newLife(home, protocol.Hash{}, nil)
	exit := errors.New("the program has ended: exit status 1")

	makeRoom := durable.SimulateFull(home, func(string) bool { return true })
	life.fail(exit)
	makeRoom()
	if f := life.Failure(); f.Attempts != 0 || !f.Shortage || !errors.Is(f.Err, exit) {
		t.Errorf("on a full disk the failure is %+v, want a shortage", f)
	}

	life.fail(exit)
	if f := life.Failure(); f.Attempts != 1 || f.Shortage {
		t.Errorf("with room the failure is %+v, want the first attempt", f)
	}
	if left, _ := os.ReadDir(home); len(left) > 0 {
		t.Errorf("%s is left in the home", left[0].Name())
	}
}
