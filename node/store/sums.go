package store

import (
	"encoding/json"
	"errors"
	"path/filepath"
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

// ReadSums reads all sums that a home remembers.
func ReadSums(home string) ([]Sum, error) { return readLines(filepath.Join(home, sumsFile), decodeSum) }

func decodeSum(line []byte) (s Sum, err error) {
	err = json.Unmarshal(line, &s)
	if err == nil && (s.At == "" || len(s.Members) == 0) {
		err = errors.New("it does not say who was in the sum, or at which model")
	}
	return s, err
}

// AppendSum adds a sum. With sync it is durable on return.
func AppendSum(home string, s Sum, sync bool) error {
	return appendLine(filepath.Join(home, sumsFile), s, sync)
}
