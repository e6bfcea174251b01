package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"consilium/internal/base/progress"
	"consilium/internal/base/words"
	"consilium/node/study"
	"consilium/node/study/catalogue"
)

// document is the envelope of every --json output. A command's own fields follow in the same object.
type document struct {
	Schema  string     `json:"schema"`
	Command string     `json:"command"`
	OK      bool       `json:"ok"`
	Error   *errorInfo `json:"error"`

	Namesakes []catalogue.Namesake `json:"namesakes,omitempty"` // other studies that a typed name could mean
}

type errorInfo struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
	Hint    string `json:"hint"`
	Kind    string `json:"kind"` // for programs; see the kinds below

	At *study.QuestionError `json:"at,omitempty"` // the question that is wrong

	Answers []offer `json:"answers,omitempty"` // to the questions on a table
}

// Reports adapts a function that returns a report and an error to cobra's RunE. See finish.
func (a *App) Reports(do func(cmd *cobra.Command, args []string) (any, error)) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		cmd.SetContext(progress.With(cmd.Context(), a.slowSteps(time.Now)))
		fields, err := do(cmd, args)
		return a.Finish(documentName(cmd), fields, err)
	}
}

// slowSteps returns a progress.Func that prints a line every two seconds, so that quick work prints none.
func (a *App) slowSteps(now func() time.Time) progress.Func {
	var mutex sync.Mutex
	last := now()
	return func(step string, done, total int) {
		mutex.Lock()
		defer mutex.Unlock()
		if now().Sub(last) < 2*time.Second {
			return
		}

		last = now()
		if total > 0 {
			step = "of " + words.Thousands(total) + " " + step
		}
		a.Statusf("%s %s", words.Thousands(done), step)
	}
}

// documentName returns the name of a command in its document, such as study-show.
func documentName(cmd *cobra.Command) string {
	return strings.ReplaceAll(strings.TrimPrefix(cmd.CommandPath(), "hospital-node "), " ", "-")
}

// Finish ends a command. With --json it writes one document, also on failure, in which fields (a pointer to a struct, or nil) follow
// the envelope.
func (a *App) Finish(command string, fields any, err error) error {
	if a.JSON {
		if writeErr := a.writeDocument(command, fields, err); writeErr != nil {
			return errors.Join(err, writeErr)
		}
	}
	if err != nil {
		return &reportedError{err}
	}
	return nil
}

// reportedError is an error whose JSON document is written already.
type reportedError struct{ error }

func (e *reportedError) Unwrap() error { return e.error }

func (a *App) writeDocument(command string, fields any, err error) error {
	frame := document{Schema: "hospital-node/" + command + "/1", Command: command, OK: err == nil, Namesakes: a.namesakes}
	if err != nil {
		frame.Error = a.describe(err)
	}
	out, encodeErr := json.Marshal(frame)
	if encodeErr != nil {
		return encodeErr
	}

	// The two objects are spliced as text, because a report of unknown type cannot be embedded in a struct. A failed command returns a
	// typed nil pointer.
	if fields != nil && !reflect.ValueOf(fields).IsNil() {
		more, encodeErr := json.Marshal(fields)
		if encodeErr != nil {
			return encodeErr
		}
		if len(more) > 2 { // more than "{}"
			out = slices.Concat(out[:len(out)-1], []byte(","), more[1:])
		}
	}

	a.Screen().Clear()
	_, writeErr := fmt.Fprintf(a.Stdout, "%s\n", out)
	return writeErr
}

// describe classifies an error, and finds a hint for it.
func (a *App) describe(err error) *errorInfo {
	info := &errorInfo{Code: exitCode(err), Message: err.Error()}
	info.Kind = kindOf(err, info.Code)
	_ = errors.As(err, &info.At)
	info.Answers = a.offersFor(a.questionsOf(err))
	if h := (*hintedError)(nil); errors.As(err, &h) {
		info.Hint = h.hint
	} else if at := strings.LastIndex(info.Message, "did you mean "); at >= 0 {
		info.Hint = info.Message[at:]
	} else if why := a.explainPermission(err); why != "" {
		info.Hint = why
	} else if lacksLocksOrSync(err) {
		info.Hint = "the home needs a local disk: this file system cannot lock files or make them durable"
	} else if info.Code == exitQuorum {
		info.Hint = "start the missing hospitals again, or wait for them"
	}
	return info
}

// End finishes the process's output after a command has returned err, and returns the exit code.
func (a *App) End(cmd *cobra.Command, err error) int {
	a.Screen().Clear()
	code := exitOK
	if err != nil {
		code = a.fail(cmd, a.Args, err)
	}

	// A node's log is buffered (see SurviveHangup), and has to be flushed before the process exits.
	if w, steady := a.Stderr.(*nonBlockingWriter); steady {
		w.end()
	}
	return code
}

// fail prints an error and returns its exit code.
func (a *App) fail(cmd *cobra.Command, args []string, err error) int {
	info := a.describe(err)

	// An error in the flags arises before finish runs, and perhaps before --json is parsed. A script still gets its document.
	if done := (*reportedError)(nil); !errors.As(err, &done) && (a.JSON || WantsJSON(args)) {
		a.JSON = true
		if writeErr := a.writeDocument(documentName(cmd), nil, err); writeErr != nil {
			return exitInternal
		}
	}

	a.Screen().Note("hospital-node: " + a.completeAdvice(info.Message))
	if info.Hint != "" && !strings.Contains(info.Message, info.Hint) {
		a.Screen().Note("hint: " + a.completeAdvice(info.Hint))
	}
	fmt.Fprint(a.Screen().Log(), describeOffers(info.Answers)) // a wrapped command could not be pasted
	return info.Code
}

// WantsJSON reports whether the arguments ask for a document. It serves commands whose flags could not be parsed.
func WantsJSON(args []string) bool {
	wants, _ := strconv.ParseBool(os.Getenv("HOSPITAL_NODE_JSON"))
	for _, arg := range args {
		if value, found := strings.CutPrefix(arg, "--json"); found {
			set, err := strconv.ParseBool(strings.TrimPrefix(value, "="))
			wants = value == "" || err == nil && set
		}
	}
	return wants
}
