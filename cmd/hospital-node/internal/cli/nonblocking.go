package cli

import (
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// This file keeps a long-running node (`run`) independent of the terminal or log reader that it was started with.

const (
	maxPendingLines = 4096
	flushTimeout    = time.Second
)

// nonBlockingWriter takes lines without waiting for their reader. A log driver that hangs, or a stopped terminal, must not stop a
// node. It drops and counts lines that do not fit.
type nonBlockingWriter struct {
	to    io.Writer
	lines chan []byte
	lost  atomic.Int64
	done  chan struct{}
}

func newNonBlockingWriter(to io.Writer) *nonBlockingWriter {
	w := &nonBlockingWriter{to: to, lines: make(chan []byte, maxPendingLines), done: make(chan struct{})}
	go w.forward()
	return w
}

func (w *nonBlockingWriter) forward() {
	defer close(w.done)
	for line := range w.lines {
		if line == nil { // sent by end
			return
		}
		_, _ = w.to.Write(line) // the reader may have ended
		if lost := w.lost.Swap(0); lost > 0 {
			fmt.Fprintf(w.to, "%d lines are missing here: the output was not read fast enough\n", lost)
		}
	}
}

// Write never waits.
func (w *nonBlockingWriter) Write(line []byte) (int, error) {
	select {
	case w.lines <- append([]byte{}, line...):
	default:
		w.lost.Add(1)
	}
	return len(line), nil
}

// end gives the reader a moment to take the remaining lines.
func (w *nonBlockingWriter) end() {
	limit := time.After(flushTimeout)
	select {
	case w.lines <- nil:
	case <-limit:
		return
	}
	select {
	case <-w.done:
	case <-limit:
	}
}

// SurviveHangup keeps a node running when its terminal closes, when logrotate sends SIGHUP, and when its output has no reader.
func (a *App) SurviveHangup() {
	if _, steady := a.Stderr.(*nonBlockingWriter); steady {
		return
	}

	// Resetting screenOnce makes the screen anew, on the new writer. Tests have a stderr of their own, which they read at once.
	if a.Stderr == os.Stderr {
		a.Stderr = newNonBlockingWriter(a.Stderr)
		a.screenOnce = sync.Once{}
	}

	// Catching these signals is what keeps them from ending the process.
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGHUP, syscall.SIGPIPE)
	go func() {
		for s := range signals {
			if s == syscall.SIGHUP {
				a.Logger().Info("SIGHUP: this node goes on. It reads its settings when it starts")
			}
		}
	}()
}
