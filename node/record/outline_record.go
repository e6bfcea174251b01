package record

import (
	"bytes"
	"io"
	"math"
	"os"
	"slices"
	"sync"

	"consilium/internal/base/memo"
)

// This file reads the two files of a home that get a line for every sum: the audit record, and the ledger of sums. After a long
// training nearly all their lines repeat an earlier one but for a few fields. What remains without those fields is the line's pattern,
// and each pattern is decoded only once.
//
// [Outline] and [OutlineSums] fold the repetitions away. [EachSum] visits every sum, as the guard against differencing needs.

// Outline is [Read] for callers that need no single round. Where rounds of one study follow each other, it returns only the first
// of those that differ in nothing but their time, number and bytes sent. The Count of a round says how many lines it stands for.
// Damage within those three fields of a folded line is left to [Verify].
func Outline(home string) ([]Event, error) { return new(recordReader).read(home) }

// recordReaders has a reader for each home that was read lately. A testnet serves many homes from one process.
var recordReaders = memo.Table[string, *recordReader]{Size: 32}

// CachedOutline is [Outline] for views that are refreshed while the record grows. It reads only what has been appended since the previous
// call, and so may overlook later damage to the other lines. The events share their slices and maps with those of other calls.
func CachedOutline(home string) ([]Event, error) {
	r, _ := recordReaders.Get(home, func() (*recordReader, error) { return new(recordReader), nil })
	return r.read(home)
}

// recordReader continues its reading of a record where it has left off.
type recordReader struct {
	mu     sync.Mutex
	file   os.FileInfo // at the last reading; nil if that failed
	folded foldedLines
}

func (r *recordReader) read(home string) ([]Event, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	var events []Event
	err := view(home, func(file *os.File) error {
		err := r.catchUp(file)
		events = slices.Clone(r.folded.events)
		return err
	})
	if err != nil {
		return events, err
	}

	openings, err := readOpenings(home)
	for i := range events {
		openings.Open(&events[i])
	}
	return events, err
}

func (r *recordReader) catchUp(file *os.File) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if !r.canContinue(file, info) {
		r.folded = foldedLines{series: map[string]int{}}
	}

	r.file = nil
	rest := io.NewSectionReader(file, r.folded.size, math.MaxInt64-r.folded.size)
	if _, err = eachLine(rest, func(line []byte) error { return r.folded.add(file.Name(), line) }); err == nil {
		r.file = info
	}
	return err
}

// canContinue reports whether the file has at most grown since the last reading. The last line that was read vouches for those before
// it, since it ends with the hash of their chain.
func (r *recordReader) canContinue(file *os.File, now os.FileInfo) bool {
	if r.file == nil || !os.SameFile(r.file, now) {
		return false
	}
	if now.Size() == r.file.Size() && !now.ModTime().Equal(r.file.ModTime()) { // it was edited in place
		return false
	}

	found := make([]byte, len(r.folded.last))
	_, err := file.ReadAt(found, r.folded.size-int64(len(found)))
	return err == nil && bytes.Equal(found, r.folded.last)
}

// foldedLines is the outline of a record's first lines.
type foldedLines struct {
	events  []Event
	series  map[string]int // positions in events of the latest consecutive rounds of one study, by pattern
	lines   int
	size    int64  // in bytes
	last    []byte // the last line, with its break
	pattern []byte // of that line
}

func (f *foldedLines) add(file string, line []byte) error {
	f.lines++
	f.size += int64(len(line)) + 1
	f.last = append(append(f.last[:0], line...), '\n')
	f.pattern = appendRoundPattern(f.pattern[:0], line)
	if at, found := f.series[string(f.pattern)]; found {
		f.events[at].Count++
		return nil
	}

	e, err := decodeLine(file, f.lines, line)
	if err != nil {
		return err
	}

	// No round is folded across another event, so whatever precedes an event in the record also precedes it in the outline.
	if e.Kind != Round || len(f.events) > 0 && f.events[len(f.events)-1].Hash != e.Hash {
		clear(f.series)
	}
	if e.Kind == Round {
		e.Count = 1
		if len(f.pattern) > 0 {
			f.series[string(f.pattern)] = len(f.events)
		}
	}
	f.events = append(f.events, e)
	return nil
}

// appendRoundPattern appends the line of a round without its time, number, bytes sent, salt and hash. It appends nothing for any other
// line, nor for one with zeros, which may have swallowed others. No key can occur within a text, where quotes are escaped.
func appendRoundPattern(pattern, line []byte) []byte {
	const timeEnd = len(`{"time":"2006-01-02T15:04:05Z"`)
	body, hash := splitLine(line)
	body = trimSalt(body)
	if hash == "" || len(body) < timeEnd || bytes.IndexByte(line, 0) >= 0 {
		return pattern
	}
	fields, isRound := bytes.CutPrefix(body[timeEnd:], []byte(`,"event":"round",`))
	if !isRound {
		return pattern
	}

	// The bytes sent are cut off first, because their keys are hospitals, and one may be called "round".
	fields, sent, _ := bytes.Cut(fields, []byte(`,"sent":{`))
	_, afterSent, _ := bytes.Cut(sent, []byte("}"))
	beforeNumber, rest, _ := bytes.Cut(fields, []byte(`,"round":`))

	pattern = append(pattern, beforeNumber...)
	pattern = append(pattern, bytes.TrimLeft(rest, "0123456789")...)
	return append(pattern, afterSent...)
}
