package store

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"consilium/internal/base/durable"
)

// Releases up to 0.10.0 sync few lines of SumsFile, and after a power cut any block of the others may read as zeros. Those are dropped.
// Zeros before a line that every release syncs, and damage of any other kind, are not explained by a power cut.

var (
	errZeroed     = errors.New("it contains zeros")
	errUnknownSet = errors.New("no line lists its set of hospitals")
)

// sumEntry is a line of SumsFile, or an intact sum within a line that has zeros.
type sumEntry struct {
	sumLine
	line int    // from 1
	text []byte // without the line break
	err  error  // why it is not a sum
}

// decodeSums returns the sums in the whole lines of a file, without the lines that a power cut explains: zeroed ones after the last
// synced line, and those whose set only they listed. Any other line that cannot be read is an error.
func decodeSums(file string, data []byte) ([]sumEntry, error) {
	entries := splitSums(data)
	if len(entries) == 1 && entries[0].err == errZeroed {
		return nil, nil // the power failed during the home's first append
	}
	resolveSets(entries)

	lastSynced := 0 // a first line that others follow counts as synced
	for i, e := range entries {
		if e.isSynced() {
			lastSynced = i
		}
	}

	isAfterZeros := false
	for i, e := range entries {
		switch {
		case e.err == nil:
		case e.err == errZeroed && i > lastSynced:
			isAfterZeros = true
		case e.err == errUnknownSet && isAfterZeros:
		default:
			return nil, damageError(file, e.line, e.err, unreadableLines(entries))
		}
	}
	return slices.DeleteFunc(entries, func(e sumEntry) bool { return e.err != nil }), nil
}

// splitSums decodes each whole line.
func splitSums(data []byte) (entries []sumEntry) {
	number := 0
	for line := range bytes.Lines(wholeLines(data)) {
		number++
		line = line[:len(line)-1]
		if !slices.Contains(line, 0) {
			entries = append(entries, decodeSum(number, line))
			continue
		}

		// Zeros that cover a line break join their neighbours to one line, and these may be intact.
		entries = append(entries, sumEntry{line: number, err: errZeroed})
		for piece := range bytes.FieldsFuncSeq(line, func(r rune) bool { return r == 0 }) {
			if e := decodeSum(number, piece); e.err == nil {
				entries = append(entries, e)
			}
		}
	}
	return entries
}

func decodeSum(line int, text []byte) sumEntry {
	e := sumEntry{line: line, text: text}
	if e.err = json.Unmarshal(text, &e.sumLine); e.err == nil && (e.At == "" || len(e.Members) == 0 && e.Set == "") {
		e.err = errors.New("it does not say who was in the sum, or at which model")
	}
	return e
}

// resolveSets fills in the hospitals of the entries that only name their set.
func resolveSets(entries []sumEntry) {
	sets := map[string]*Sum{}
	for i, e := range entries {
		if e.err == nil && len(e.Members) > 0 {
			sets[e.Set] = &entries[i].Sum
		}
	}

	for i := range entries {
		switch e, listed := &entries[i], sets[entries[i].Set]; {
		case e.err != nil || len(e.Members) > 0:
		case listed == nil:
			e.err = errUnknownSet
		default:
			e.Members = slices.Clip(listed.Members)
			e.Missing = slices.Clip(listed.Missing)
		}
	}
}

// unreadableLines returns the numbers of the lines that are not sums, in ascending order.
func unreadableLines(entries []sumEntry) (lines []int) {
	for _, e := range entries {
		if e.err != nil {
			lines = append(lines, e.line)
		}
	}
	return slices.Compact(lines)
}

// repairSums removes the lines that decodeSums skips, and keeps a copy of the file as it was. On return all lines are durable, so that
// a power cut during the next append leaves no zeros before that line.
func repairSums(file string) error {
	if isFreeOfZeros(file) {
		return syncFile(file)
	}

	data, err := durable.ReadFile(file)
	if err != nil {
		return err
	}
	if !slices.Contains(wholeLines(data), 0) { // the next append cuts a torn line off
		return syncFile(file)
	}

	entries, err := decodeSums(file, data)
	if err != nil {
		return err
	}
	var intact []byte
	for _, e := range entries {
		intact = append(append(intact, e.text...), '\n')
	}

	hash := sha256.Sum256(data)
	aside := fmt.Sprintf("%s.damaged-%x", file, hash[:6])
	return durable.WriteFiles(0o600, durable.File{Name: aside, Data: data}, durable.File{Name: file, Data: intact})
}

// isFreeOfZeros reports whether a file can be read to its end without meeting a zero. It holds little of a large file in memory.
func isFreeOfZeros(name string) bool {
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()

	for blocks := bufio.NewReaderSize(f, 64<<10); ; {
		if _, err := blocks.ReadSlice(0); err != bufio.ErrBufferFull {
			return err == io.EOF
		}
	}
}

// syncFile makes a file durable, if it exists.
func syncFile(name string) error {
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(durable.Sync(f), f.Close())
}
