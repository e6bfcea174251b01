package store

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/protocol"
)

// The posts of a round, its signed protocol messages, are kept for one more round: a slower hospital may be able to get them only
// from those that have finished. They are public among the hospitals, and contain no secrets.
const postsMagic = "consilium posts 1\n"

func postsName(dir string, round uint64) string {
	return filepath.Join(dir, fmt.Sprintf("round-%06d.posts", round))
}

// Posts holds what all hospitals posted in a finished round.
type Posts struct {
	Messages []protocol.Message
	Parts    []protocol.Chunks // small ones; large parts are files already
}

// File returns the file that keeps the posts of a round. It does not copy their parts.
func (p Posts) File(dir string, round uint64) (durable.File, error) {
	size := len(postsMagic)
	for _, m := range p.Messages {
		// One byte is the record's kind.
		size += frameSize + 1 + m.Size()
	}

	l := Log{} // only for its encoding: messages need no file and no key
	data := append(make([]byte, 0, size), postsMagic...)
	for i := range p.Messages {
		var err error
		if data, err = l.encode(data, protocol.Record{Message: &p.Messages[i]}); err != nil {
			return durable.File{}, err
		}
	}

	file := durable.File{Name: postsName(dir, round), Data: data}
	for _, part := range p.Parts {
		file.More = append(file.More, partRecord(part)...)
	}
	return file, nil
}

// ReadPosts returns the posts of a round, or none if the file is missing.
func ReadPosts(dir string, round uint64) (Posts, error) {
	name := postsName(dir, round)
	data, err := durable.ReadFile(name)
	if data == nil || err != nil {
		return Posts{}, err
	}

	rest, ok := bytes.CutPrefix(data, []byte(postsMagic))
	if !ok {
		return Posts{}, &DamagedError{name, 0, "it has no header"}
	}

	l := Log{}
	kept := Kept{}
	for from := bytes.NewReader(rest); ; {
		at := int64(len(data) - from.Len())
		body, err := readRecord(from)
		if err == io.EOF {
			break
		}
		if err == nil {
			err = l.decode(body, &kept)
		}
		if err != nil {
			return Posts{}, &DamagedError{name, at, err.Error()}
		}
	}

	p := Posts{Parts: kept.Parts}
	for _, r := range kept.Records {
		p.Messages = append(p.Messages, *r.Message)
	}
	return p, nil
}

// endPosts removes the posts of all rounds but the one before the given one.
func endPosts(dir string, before uint64) error {
	names, err := durable.Glob(dir, "round-*.posts")
	if err != nil {
		return err
	}
	var errs []error
	for _, name := range names {
		var round uint64
		if _, err := fmt.Sscanf(filepath.Base(name), "round-%d.posts", &round); err == nil && round+1 < before {
			errs = append(errs, os.Remove(name))
		}
	}
	return errors.Join(errs...)
}
