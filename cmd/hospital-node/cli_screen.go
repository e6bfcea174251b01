package main

import (
	"fmt"
	"log/slog"

	"consilium/cmd/hospital-node/internal/terminal"
)

// Commands write for people only through these methods, which apply --json, --quiet and --verbose. Results go to standard output, and
// progress, warnings and the log to standard error.

// screen returns the renderer of all output for people.
func (a *app) screen() *terminal.Screen {
	a.screenOnce.Do(func() { a.terminal = terminal.New(a.stdout, a.stderr) })
	return a.terminal
}

// logger writes diagnostics to standard error, in the text format of log/slog.
func (a *app) logger() *slog.Logger {
	level := slog.LevelWarn
	switch {
	case a.verbose:
		level = slog.LevelDebug
	case a.stays && !a.quiet:
		level = slog.LevelInfo
	}

	to := a.screen().Log()
	if _, steady := a.stderr.(*nonBlockingWriter); steady { // a node's log must not wait for the screen
		to = a.stderr
	}
	return slog.New(slog.NewTextHandler(to, &slog.HandlerOptions{Level: level}))
}

// printf writes a result for people. With --json it writes nothing: there is only the document.
func (a *app) printf(format string, args ...any) {
	if !a.json {
		a.screen().Print(fmt.Sprintf(format, args...))
	}
}

// printVerbatim is printf for a result that people copy or programs read, which a terminal must not wrap.
func (a *app) printVerbatim(text string) {
	if !a.json {
		a.screen().PrintVerbatim(text)
	}
}

// progressf writes an event that stays on the screen. A running node logs it instead, so that its log has one format.
func (a *app) progressf(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	switch {
	case a.quiet:
	case a.stays:
		a.logger().Info(text)
	default:
		a.screen().Note(text)
	}
}

// statusf replaces the progress line of a long job. Without a terminal each call writes a line, so callers keep their own pace.
func (a *app) statusf(format string, args ...any) {
	if a.live() {
		a.screen().Status(fmt.Sprintf(format, args...))
	} else {
		a.progressf(format, args...)
	}
}

// live reports whether progress is shown in one line that is updated in place.
func (a *app) live() bool { return !a.quiet && a.screen().Live() }

// warnf writes a warning, also with --quiet.
func (a *app) warnf(format string, args ...any) {
	a.screen().Note("Warning: " + fmt.Sprintf(format, args...))
}

func (a *app) warnAll(warnings []string) {
	for _, warning := range warnings {
		a.warnf("%s", warning)
	}
}
