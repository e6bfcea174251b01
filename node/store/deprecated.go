package store

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"consilium/internal/base/durable"
	"consilium/model/sketch"
)

// StateFile returns the file with the state that a round starts from.
//
// Deprecated: use State.File.
func StateFile(dir string, round uint64, state []byte) durable.File {
	f := State{Body: state}.File(dir, round)
	return durable.File{Name: f.Name, Data: slices.Concat(f.Data, f.More[0], f.More[1])}
}

// PostsFile returns the file that keeps the posts of a round.
//
// Deprecated: use Posts.File.
func PostsFile(dir string, round uint64, p Posts) (durable.File, error) {
	f, err := p.File(dir, round)
	return durable.File{Name: f.Name, Data: slices.Concat(f.Data, slices.Concat(f.More...))}, err
}

// askedFile is where a home of release 0.1.0 lists the columns of its studies.
const askedFile = "asked.jsonl"

// Asked holds the sketches of a study's columns.
//
// Deprecated: the program neither writes nor reads asked.jsonl.
type Asked struct {
	Time    time.Time       `json:"time"`
	Study   string          `json:"study"`
	Hash    string          `json:"hash"`    // of the study
	Table   string          `json:"table"`   // path of this hospital's
	Content string          `json:"content"` // SHA-256 of that
	Without []sketch.Number `json:"without"` // patients whom the study leaves out
	Columns []AskedColumn   `json:"columns"`
}

// AskedColumn is the sketch of one column.
//
// Deprecated: the program neither writes nor reads asked.jsonl.
type AskedColumn struct {
	Name string     `json:"name"`
	Sums PackedSums `json:"sums"`
}

// PackedSums is a sketch that JSON encodes as 8 big-endian bytes an entry.
//
// Deprecated: the program neither writes nor reads asked.jsonl.
type PackedSums [sketch.Dimensions]uint64

// MarshalJSON writes the bytes in base64.
func (s PackedSums) MarshalJSON() ([]byte, error) {
	var data []byte
	for _, x := range s {
		data = binary.BigEndian.AppendUint64(data, x)
	}
	return json.Marshal(data)
}

// UnmarshalJSON accepts what MarshalJSON writes.
func (s *PackedSums) UnmarshalJSON(text []byte) error {
	var data []byte
	if err := json.Unmarshal(text, &data); err != nil {
		return err
	}

	if len(data) != 8*len(s) {
		return errors.New("a column's stored sums are not those that this version writes")
	}

	for i := range s {
		s[i] = binary.BigEndian.Uint64(data[8*i:])
	}
	return sketch.Check(*s)
}

// ReadAsked returns the entries of a home's asked.jsonl.
//
// Deprecated: the program neither writes nor reads asked.jsonl.
func ReadAsked(home string) ([]Asked, error) {
	return readLines(filepath.Join(home, askedFile), decodeAsked)
}

func decodeAsked(line []byte) (a Asked, err error) {
	err = json.Unmarshal(line, &a)
	if err == nil && len(a.Columns) == 0 {
		err = errors.New("it names no column")
	}
	return a, err
}

// AppendAsked adds an entry to a home's asked.jsonl, and returns when it is durable.
//
// Deprecated: the program neither writes nor reads asked.jsonl.
func AppendAsked(home string, a Asked) error {
	return appendLine(filepath.Join(home, askedFile), a)
}
