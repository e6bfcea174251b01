package modelfile

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"

	"consilium/internal/base/durable"
)

// The results of a training are written again and again while it runs, and most of them, above all the best model, are the same as
// the time before. Reading a file costs less than writing it, and does not wear the disk.

// writeChanged replaces a file unless it has this content.
func writeChanged(name string, content []byte) error {
	if hasContent(name, func(w io.Writer) error { _, err := w.Write(content); return err }) {
		return nil
	}
	return durable.WriteFile(name, content, 0o600)
}

// hasContent reports whether name is a regular file with exactly what write produces. It stops at the first difference.
func hasContent(name string, write func(io.Writer) error) bool {
	info, err := os.Lstat(name)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	file, err := os.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()

	c := comparer{file, make([]byte, 64<<10)}
	if write(c) != nil {
		return false
	}
	_, err = file.Read(c.room)
	return err == io.EOF
}

// comparer is a writer that fails unless it gets the next bytes of a file.
type comparer struct {
	file io.Reader
	room []byte
}

var errDiffers = errors.New("the file has other content")

func (c comparer) Write(b []byte) (int, error) {
	for piece := range slices.Chunk(b, len(c.room)) {
		stored := c.room[:len(piece)]
		if _, err := io.ReadFull(c.file, stored); err != nil || !bytes.Equal(stored, piece) {
			return 0, errDiffers
		}
	}
	return len(b), nil
}
