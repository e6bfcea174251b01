package store

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// sumsFile, in the home, has a line for each sum that this hospital helped to reveal. Package rounds reads it to refuse a second sum
// at the same model over another set of hospitals, whose difference from the first would be some hospitals' own totals.
const sumsFile = "sums.jsonl"

// Sum says which hospitals were in a sum. It contains no secrets.
type Sum struct {
	Time    time.Time `json:"time"`
	Study   string    `json:"study"`
	Round   uint64    `json:"round"`
	Table   string    `json:"table"`             // path of this hospital's table
	Content string    `json:"content"`           // SHA-256 of the table
	At      string    `json:"at"`                // names the model that the sum was computed at
	Members []Member  `json:"members"`           // at least one
	Missing []Member  `json:"missing,omitempty"` // other members of the roster
}

// Member is a hospital at the time of a sum.
type Member struct {
	Key  string `json:"key"` // fingerprint
	Name string `json:"name"`
}

// Is reports whether both are one hospital, also if its name has changed.
func (m Member) Is(other Member) bool { return m.Key == other.Key }

// sumLine is a line of sumsFile. Most sums have the set of an earlier one, so a line may name its set without listing it. Releases
// up to 0.5.0 list the set in every line, and give it no name.
type sumLine struct {
	Sum
	Set string `json:"set,omitempty"` // a hash of Members and Missing
}

// setLookback is how many bytes at the end of sumsFile are searched for a set, which is about a thousand lines that only name theirs.
// A set that has been out of use for longer is listed again.
const setLookback = 256 << 10

// ReadSums reads all sums that a home remembers. Sums over the same set may share Members and Missing, so do not modify those.
func ReadSums(home string) ([]Sum, error) {
	return readLines(filepath.Join(home, sumsFile), newSumDecoder())
}

// newSumDecoder returns a decoder for the lines of one file, in their order.
func newSumDecoder() func(line []byte) (Sum, error) {
	sets := map[string]Sum{}
	return func(line []byte) (Sum, error) {
		var l sumLine
		if err := json.Unmarshal(line, &l); err != nil {
			return Sum{}, err
		}

		if len(l.Members) == 0 {
			l.Members = slices.Clip(sets[l.Set].Members)
			l.Missing = slices.Clip(sets[l.Set].Missing)
		} else if l.Set != "" {
			sets[l.Set] = l.Sum
		}
		if l.At == "" || len(l.Members) == 0 {
			return Sum{}, errors.New("it does not say who was in the sum, or at which model")
		}
		return l.Sum, nil
	}
}

// AppendSum adds a sum. With sync it is durable on return.
func AppendSum(home string, s Sum, sync bool) error {
	set, err := json.Marshal([][]Member{s.Members, s.Missing})
	if err != nil {
		return err
	}
	hash := sha256.Sum256(set)
	line := sumLine{Sum: s, Set: hex.EncodeToString(hash[:16])}

	file := filepath.Join(home, sumsFile)
	if hasRecentSet(file, line.Set) {
		line.Members = nil
		line.Missing = nil
	}
	return appendLine(file, line, sync)
}

// hasRecentSet reports whether one of a file's last complete lines names a set, which that line or an earlier one then lists. It
// reports false if the file cannot be read, since listing a set again does no harm.
func hasRecentSet(file, name string) bool {
	f, err := os.Open(file)
	if err != nil {
		return false
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return false
	}

	tail := make([]byte, min(size, setLookback))
	if _, err := f.ReadAt(tail, size-int64(len(tail))); err != nil {
		return false
	}
	return bytes.Contains(tail, []byte(`"set":"`+name+"\"}\n"))
}
