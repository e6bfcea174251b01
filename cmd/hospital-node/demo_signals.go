package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// untilHangUp returns a context that also ends when the terminal is closed, and keeps a closed pipe from killing the process. Either would
// otherwise leave the temporary homes of a rehearsal behind, with their patients.
func untilHangUp(ctx context.Context) (_ context.Context, stop func()) {
	pipes := make(chan os.Signal, 1) // nobody reads it: a connection to a killed node raises that signal, too
	signal.Notify(pipes, syscall.SIGPIPE)

	cancel := func() {}
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		ctx, cancel = signal.NotifyContext(ctx, syscall.SIGHUP)
	}
	return ctx, func() {
		cancel()
		signal.Stop(pipes)
	}
}
