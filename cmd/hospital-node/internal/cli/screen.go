package cli

import (
	"fmt"
	"log/slog"

	"consilium/internal/base/progress"
)

// Commands write for people only through these methods, which apply --json, --quiet and --verbose. Results go to standard output, and
// progress, warnings and the log to standard error.

// Screen returns the renderer of all output for people.
func (a *App) Screen() *Screen {
	a.screenOnce.Do(func() { a.terminal = newScreen(a.Stdout, a.Stderr) })
	return a.terminal
}

// Logger writes diagnostics to standard error, in the text format of log/slog.
func (a *App) Logger() *slog.Logger {
	level := slog.LevelWarn
	switch {
	case a.Verbose:
		level = slog.LevelDebug
	case a.Stays && !a.Quiet:
		level = slog.LevelInfo
	}

	to := a.Screen().Log()
	if _, steady := a.Stderr.(*nonBlockingWriter); steady { // a node's log must not wait for the screen
		to = a.Stderr
	}
	return slog.New(slog.NewTextHandler(to, &slog.HandlerOptions{Level: level}))
}

// Printf writes a result for people. With --json it writes nothing: there is only the document.
func (a *App) Printf(format string, args ...any) {
	if !a.JSON {
		a.Screen().Print(a.completeAdvice(fmt.Sprintf(format, args...)))
	}
}

// PrintVerbatim is Printf for a result that people copy or programs read, which a terminal must not wrap.
func (a *App) PrintVerbatim(text string) {
	if !a.JSON {
		a.Screen().PrintVerbatim(text)
	}
}

// Progressf writes an event that stays on the screen. A running node logs it instead, so that its log has one format.
func (a *App) Progressf(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	switch {
	case a.Quiet:
	case a.Stays:
		a.Logger().Info(text)
	default:
		a.Screen().Note(a.completeAdvice(text))
	}
}

// Statusf replaces the progress line of a long job. Without a terminal each call writes a line, so callers keep their own pace.
func (a *App) Statusf(format string, args ...any) {
	if a.Live() {
		a.Screen().Status(fmt.Sprintf(format, args...))
	} else {
		a.Progressf(format, args...)
	}
}

// Printer returns a printer for the progress of rounds or runs.
func (a *App) Printer() *progress.Printer {
	p := &progress.Printer{Tell: a.Progressf, IsVerbose: a.Verbose}
	if a.Live() {
		p.Status = a.Screen().Status
	}
	return p
}

// Live reports whether progress is shown in one line that is updated in place.
func (a *App) Live() bool { return !a.Quiet && a.Screen().Live() }

// Warnf writes a warning, also with --quiet.
func (a *App) Warnf(format string, args ...any) {
	a.Screen().Note("Warning: " + fmt.Sprintf(format, args...))
}

func (a *App) WarnAll(warnings []string) {
	for _, warning := range warnings {
		a.Warnf("%s", warning)
	}
}
