package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"strings"
	"syscall"
	"time"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/driver"
	"consilium/node/invitation"
	"consilium/node/job"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/service"
	"consilium/node/store"
	"consilium/testnet"
	"consilium/testnet/input"
)

// Exit codes are a contract of the command line.
const (
	exitOK       = 0
	exitFailed   = 1 // the run failed
	exitRefused  = 2 // cannot connect or not admitted
	exitTimeout  = 3
	exitInput    = 4 // bad arguments or files
	exitInternal = 5
	exitQuorum   = 6 // quorum not reached
)

// usageError is a mistake in arguments or files.
type usageError struct{ cause error }

func (e *usageError) Error() string { return e.cause.Error() }
func (e *usageError) Unwrap() error { return e.cause }

// BadInput marks an error as a mistake in arguments or files, which has its own exit code.
func BadInput(err error) error { return &usageError{err} }

// hintedError is an error with advice.
type hintedError struct {
	error
	hint string
}

func (e *hintedError) Unwrap() error { return e.error }

// WithHint adds advice to an error. It is printed on a line of its own, and has its own field under --json.
func WithHint(err error, hint string) error { return &hintedError{err, hint} }

// Kinds of errors are a contract of the command line, like the exit codes. An error has the kind of its exit code, unless
// [WithKind] names a more exact one.
const (
	kindUnknown    = "unknown-study"
	KindRefused    = "refused"    // a hospital has rejected the study; of demo: some questions have no answer, and the others have theirs
	KindOver       = "over"       // the study has stopped without results
	KindUnfinished = "unfinished" // it has none yet
	kindNotRunning = "not-running"
	kindNotAllowed = "not-allowed"
)

var kindOfCode = map[int]string{exitFailed: "failed", exitRefused: "connection", exitTimeout: "timeout", exitInput: "input",
	exitInternal: "internal", exitQuorum: "quorum"}

type kindError struct {
	error
	kind string
}

func (e *kindError) Unwrap() error { return e.error }

// WithKind gives an error a more specific kind than its exit code implies.
func WithKind(err error, kind string) error { return &kindError{err, kind} }

func kindOf(err error, code int) string {
	kind := (*kindError)(nil)
	switch {
	case errors.As(err, &kind):
		return kind.kind
	case As[*service.NotFoundError](err):
		return kindUnknown
	case As[*NotAllowedError](err):
		return kindNotAllowed
	case errors.Is(err, service.ErrNotRunning):
		return kindNotRunning
	}
	return kindOfCode[code]
}

// exitCode maps an error to its exit code. The order of the cases matters, since one error may wrap several.
func exitCode(err error) int {
	is := func(target error) bool { return errors.Is(err, target) }
	if set := (*rounds.SetError)(nil); errors.As(err, &set) && set.Waits() {
		return exitQuorum
	}
	switch {
	case errors.Is(err, testnet.ErrNoQuorum):
		return exitQuorum
	case As[*testnet.QuorumError](err) || As[*job.QuorumError](err) || As[*AbsentError](err) || As[*NotJoinedError](err):
		return exitQuorum
	case As[*usageError](err) || As[*input.Error](err) || As[*service.WrongError](err) || As[*store.DamagedError](err) ||
		As[*driver.DiffersError](err) || As[*rounds.SetError](err) || As[*node.RemovedError](err) || is(store.ErrInUse) ||
		is(node.ErrNoHome) || As[*home.InputError](err):
		return exitInput
	case is(service.ErrNotRunning) || As[*NotAllowedError](err) || As[*node.NotAdmittedError](err) ||
		As[*invitation.RefusedError](err) || As[*WrongCodeError](err) || As[*node.ListenError](err) || As[*UnreachableError](err) ||
		As[*net.OpError](err):
		return exitRefused
	case is(testnet.ErrTimeout) || is(context.DeadlineExceeded):
		return exitTimeout
	case As[*json.MarshalerError](err):
		return exitInternal
	}
	return exitFailed
}

// As reports whether err wraps an error of type T.
func As[T error](err error) bool {
	var target T
	return errors.As(err, &target)
}

// NotAllowedError refuses a remote user's command.
type NotAllowedError struct {
	Person, Typed string
	Why           error
}

func (e *NotAllowedError) Error() string {
	if e.Typed == "" {
		return fmt.Sprintf("%s may ask questions here: %v", e.Person, e.Why)
	}
	return fmt.Sprintf("%s may ask questions here, and not %q: %v", e.Person, e.Typed, e.Why)
}

// AbsentError reports that hospitals were missing from a ceremony for longer than --timeout.
type AbsentError struct {
	Hospitals []string
	Timeout   time.Duration
}

func (e *AbsentError) Error() string {
	return fmt.Sprintf("waited for %s longer than %v; start again when nobody is missing: the ceremony resumes",
		strings.Join(e.Hospitals, ", "), e.Timeout)
}

// UnreachableError says which hospitals cannot be reached.
type UnreachableError struct{ Names []string }

func (e *UnreachableError) Error() string { return "cannot reach " + strings.Join(e.Names, ", ") }

// lacksLocksOrSync reports whether an error is that of a network share without file locks or fsync.
func lacksLocksOrSync(err error) bool {
	if path := (*fs.PathError)(nil); errors.As(err, &path) && path.Op == "sync" {
		return errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported)
	}
	return errors.Is(err, syscall.ENOLCK) || errors.Is(err, errors.ErrUnsupported) && strings.Contains(err.Error(), "lock ")
}

// NotJoinedError names the hospitals that have to join before there is a code.
type NotJoinedError struct{ Names []string }

func (e *NotJoinedError) Error() string {
	return fmt.Sprintf("%s joined yet: there is a code when all have. `hospital-node invite NAME` makes a new invitation, `remove NAME` "+
		"continues without one",
		HaveNot(e.Names))
}

// WrongCodeError says that a code does not belong to the change that this home would confirm.
type WrongCodeError struct{ Others []*roster.Roster }

func (e *WrongCodeError) Error() string {
	var shown []string
	for _, r := range e.Others {
		shown = append(shown, r.Federation+" of "+words.And(invitation.Names(r)))
	}
	return fmt.Sprintf("this is not the code of what was proposed to this home: %s. Nothing was confirmed. Have the code read out "+
		"again, letter by letter. If it is wrong again, somebody has changed an invitation on its way: confirm nothing, at no "+
		"hospital, and start again with invitations that are sent in another way",
		strings.Join(shown, "; "))
}
