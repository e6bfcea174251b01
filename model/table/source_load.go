package table

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"consilium/internal/base/account"
	"consilium/internal/base/words"
)

// Limits of a table. They are above the size of hospitals' tables, and below what fills a machine's memory.
const (
	MostBytes   = 1 << 30   // of a file, of what a command writes, and of both when they are unpacked
	MostRows    = 5_000_000 // patients, or lines of text
	MostColumns = 10_000
	MostLine    = 1 << 20 // bytes between two line ends
	MostLevels  = 10_000  // of a category

	maxValues = 200_000_000 // rows times the columns that are used; each takes 8 bytes
)

// Load returns the table's text from the file, or from the command's output. The command's standard error goes to that of this
// program.
func (m *Mapping) Load(ctx context.Context) ([]byte, error) {
	if m.Options.Loaded != nil {
		return m.Options.Loaded, nil
	}
	if len(m.Command) > 0 {
		return m.run(ctx)
	}
	if m.listsFolder() {
		data, _, err := m.list(ctx)
		return data, err
	}
	if m.File == "" {
		return nil, errors.New("table.toml names no file, command or folder: set one of these keys to say where the table is")
	}

	file, err := account.Open(m.Path())
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	switch {
	case err != nil:
		return nil, err
	case info.Size() > MostBytes:
		return nil, fmt.Errorf("%s: %w", m.Source(), errTooLarge(info.Size()))
	}
	data, err := readAll(file, int(info.Size()))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", m.Source(), err)
	}
	return data, nil
}

// run runs the mapping's command and returns its output. The output of a command that fails may lack rows, and is discarded.
func (m *Mapping) run(ctx context.Context) ([]byte, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	cmd := exec.CommandContext(ctx, m.Command[0], m.Command[1:]...)
	cmd.Dir = m.commandFolder()
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("%s cannot start: %w", m.Source(), err)
	}
	data, err := readAll(out, 0)
	if err != nil {
		stop()
		_ = cmd.Wait() // was killed
		return nil, fmt.Errorf("%s was stopped: %w", m.Source(), err)
	}
	if err := cmd.Wait(); err != nil {
		return nil, fmt.Errorf("%s failed, and its output was discarded: %w", m.Source(), err)
	}
	return data, nil
}

// errTooLarge is the error for a table beyond MostBytes. bytes is its size, or 0 if that is unknown.
func errTooLarge(bytes int64) error {
	if bytes > 0 {
		return fmt.Errorf("it has %.1f GB, over the limit of %d GB: export only the rows and columns of the study", float64(bytes)/1e9,
			MostBytes>>30)
	}
	return fmt.Errorf("it is larger than %d GB, which is the limit: export only the rows and columns of the study", MostBytes>>30)
}

// LoadFrom reads a table from a stream, with the limits that [Mapping.Load] applies to a file.
func LoadFrom(r io.Reader) ([]byte, error) { return readAll(r, 0) }

// readAll reads to the end, or fails at the first limit. size is the expected size, or 0.
func readAll(r io.Reader, size int) ([]byte, error) {
	data := make([]byte, 0, max(size+1, 64<<10)) // one spare byte, to see EOF without growing
	lines := &lineLimits{}
	for {
		if len(data) == cap(data) {
			// Few steps, since the outgrown buffers stay in memory for a while. The part that is never filled takes none.
			data = append(make([]byte, 0, min(4*len(data)+1, MostBytes+1)), data...)
		}
		n, err := r.Read(data[len(data):min(cap(data), len(data)+1<<20)])
		data = data[:len(data)+n]
		if len(data) > MostBytes {
			return nil, errTooLarge(0)
		}
		if wrong := lines.check(data); wrong != nil {
			return nil, wrong
		}
		if errors.Is(err, io.EOF) {
			return data, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

// lineLimits counts the lines of a text while it arrives. So a text without an end is refused early.
type lineLimits struct {
	seen, start int // how much was checked, and where the last line begins
	lines       int
	notText     bool
}

// check examines the part of data that is new since the last call. data is all that has been read so far.
func (l *lineLimits) check(data []byte) error {
	if l.seen == 0 && len(data) > 0 {
		l.notText = isPacked(data)
	}
	if l.notText {
		return nil
	}

	end := byte('\n')
	if bytes.IndexByte(data[l.seen:], '\n') < 0 {
		end = '\r' // of old Macs
	}
	for {
		length := bytes.IndexByte(data[l.seen:], end)
		if length < 0 {
			break
		}
		if l.seen += length + 1; l.seen-1-l.start > MostLine {
			return errLongLine(l.lines+1, data[l.start:l.seen])
		}
		l.start = l.seen
		// One more line is allowed for the names.
		if l.lines++; l.lines > MostRows+1 {
			return fmt.Errorf("it has more than %s lines, which is the limit: export only the rows of the study", words.Thousands(MostRows))
		}
	}

	if l.seen = len(data); l.seen-l.start > MostLine {
		return errLongLine(l.lines+1, data[l.start:])
	}
	return nil
}

// errLongLine says what is too long: a line with very many columns, or a text in which a quote is not closed.
func errLongLine(line int, text []byte) error {
	for _, separator := range []byte(separators) {
		if bytes.Count(text, []byte{separator}) > MostColumns {
			return tooManyColumns(line)
		}
	}
	return fmt.Errorf("line %d has more than %s bytes, which is the limit: is it a table with a line for each patient?", line,
		words.Thousands(MostLine))
}

func tooManyColumns(line int) error {
	return fmt.Errorf("line %d has more than %s columns, which is the limit: export only those of the study", line,
		words.Thousands(MostColumns))
}

// psqlWarning returns a warning if the command runs psql without ON_ERROR_STOP, and "" otherwise. psql then exits with 0 even after a
// failed statement, so the export may hold rows that this statement should have removed.
func (m *Mapping) psqlWarning() string {
	if len(m.Command) == 0 || !strings.Contains(strings.Join(m.Command, " "), "psql") || strings.Contains(strings.Join(m.Command, " "),
		"ON_ERROR_STOP") {
		return ""
	}
	return `psql reports no error of the database unless it is told to: write command = ["psql", "-X", "-v", "ON_ERROR_STOP=1", "--csv", ` +
		`"-f", "…"]`
}
