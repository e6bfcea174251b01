package cli

import (
	"io"
	"os"
	"strings"
	"sync"

	"github.com/charmbracelet/x/ansi"
	"golang.org/x/term"
)

// Screen is a command's standard output and standard error. Its methods may be called concurrently.
type Screen struct {
	mu       sync.Mutex
	out, err stream
	status   string // the progress line as it is shown, or ""
}

// stream is one of the two outputs.
type stream struct {
	io.Writer
	columns func() int // 0 unless it is a terminal
	colour  bool
	midLine bool // the last write did not end with a newline
}

// newScreen returns the screen of two outputs. It uses colour only on a terminal, and not if NO_COLOR is set.
func newScreen(stdout, stderr io.Writer) *Screen {
	return &Screen{out: newStream(stdout), err: newStream(stderr)}
}

func newStream(w io.Writer) stream {
	file, isFile := w.(interface{ Fd() uintptr })
	if !isFile || !term.IsTerminal(int(file.Fd())) || os.Getenv("TERM") == "dumb" {
		return stream{Writer: w, columns: func() int { return 0 }}
	}

	fd := int(file.Fd())
	columns := func() int { // asked each time, since windows are resized
		if width, _, err := term.GetSize(fd); err == nil && width > 0 {
			return width
		}
		return 80
	}
	return stream{Writer: w, columns: columns, colour: os.Getenv("NO_COLOR") == ""}
}

// Live reports whether Status updates a line in place.
func (s *Screen) Live() bool { return s.err.columns() > 0 }

// IsTerminal reports whether both outputs go to a terminal, so that no script is reading either.
func (s *Screen) IsTerminal() bool { return s.Live() && s.out.columns() > 0 }

// Print writes a result to standard output, which ends the progress line.
func (s *Screen) Print(text string) {
	s.Clear()
	s.above(func() { s.out.render(text) })
}

// PrintVerbatim is Print for text that people copy or programs read, such as CSV rows. It is never wrapped or highlighted.
func (s *Screen) PrintVerbatim(text string) {
	s.Clear()
	s.above(func() {
		_, _ = io.WriteString(s.out, text)
		if text != "" {
			s.out.midLine = !strings.HasSuffix(text, "\n")
		}
	})
}

// Note writes a message to standard error, above the progress line.
func (s *Screen) Note(text string) {
	s.above(func() { s.err.render(text + "\n") })
}

// Status replaces the progress line. It does nothing unless the screen is Live.
func (s *Screen) Status(line string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if columns := s.err.columns(); columns > 0 {
		s.draw(ansi.Truncate(line, columns-1, "…")) // the last column would make some terminals scroll
	}
}

// Clear removes the progress line.
func (s *Screen) Clear() { s.Status("") }

// Log returns a writer for logs and for other programs' output. It passes them on unchanged, above the progress line.
func (s *Screen) Log() io.Writer { return logWriter{s} }

type logWriter struct{ screen *Screen }

func (w logWriter) Write(p []byte) (n int, err error) {
	w.screen.above(func() { n, err = w.screen.err.Write(p) })
	return n, err
}

// above runs write with the progress line out of the way.
func (s *Screen) above(write func()) {
	s.mu.Lock()
	defer s.mu.Unlock()

	status := s.status
	s.draw("")
	write()
	s.draw(status)
}

// draw overwrites the progress line. It uses carriage returns and spaces, which need no escape code.
func (s *Screen) draw(line string) {
	if line == s.status {
		return
	}

	text := "\r" + line + strings.Repeat(" ", max(0, ansi.StringWidth(s.status)-ansi.StringWidth(line)))
	if line == "" {
		text += "\r"
	}
	_, _ = io.WriteString(s.err, text)
	s.status = line
}

// render writes text. On a terminal it wraps and highlights the lines that it gets whole.
func (s *stream) render(text string) {
	columns := s.columns()
	if columns == 0 || text == "" {
		_, _ = io.WriteString(s, text)
		return
	}

	var b strings.Builder
	for line := range strings.Lines(text) {
		content, whole := strings.CutSuffix(line, "\n")
		if whole && !s.midLine {
			content = wrap(content, columns)
			if s.colour {
				content = highlight(content)
			}
			line = content + "\n"
		}
		b.WriteString(line)
		s.midLine = !whole
	}
	_, _ = io.WriteString(s, b.String())
}
