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

// This file stores the parts that this hospital computes.

const spoolPattern = ".part-*"

// Put stores a part that this hospital can compute again, so it may be lost in a crash.
func (s *Parts) Put(ref protocol.Ref, content protocol.Source) error {
	if p, err := s.Open(ref.Root); err == nil {
		return p.Close()
	}
	parts, err := s.Spool([]protocol.Source{content})
	if err != nil {
		return err
	}
	if parts[0].Ref != ref {
		return errors.New("store a part: its content does not match its hash")
	}
	return parts[0].Source.(*Part).Close()
}

// Spool stores parts that this hospital can compute again, and names them. It is a protocol.Spool. The caller closes the parts.
func (s *Parts) Spool(sources []protocol.Source) ([]protocol.Part, error) {
	return s.spool(sources, false)
}

// Keep is Spool for parts that must survive a crash. Large ones are durable on return, and the caller logs the small ones.
func (s *Parts) Keep(sources []protocol.Source) ([]protocol.Part, error) {
	return s.spool(sources, true)
}

func (s *Parts) spool(sources []protocol.Source, sync bool) (parts []protocol.Part, err error) {
	writers := make([]*spooler, len(sources))
	for i, source := range sources {
		writers[i] = &spooler{dir: s.dir, chunks: source.Chunks(), sync: sync}
	}
	defer func() {
		for _, w := range writers {
			if err != nil {
				w.abort()
			}
		}
	}()

	err = protocol.ReadLeaves(sources, func(i int, chunk []byte, leaf protocol.Hash) error { return writers[i].add(chunk, leaf) })
	if err != nil {
		return nil, err
	}
	for _, w := range writers {
		part, err := w.finish(s)
		if err != nil {
			return nil, fmt.Errorf("store a part: %w", err)
		}
		parts = append(parts, part)
	}
	return parts, nil
}

// spooler receives the chunks of a part in order, without knowing its name.
type spooler struct {
	dir     string
	chunks  int
	sync    bool // the file has to be durable
	index   Index
	sums    []uint64        // of the chunks in the file
	content protocol.Chunks // while the part is small
	file    *os.File
	size    uint64
}

// add takes the next chunk, and does not keep its memory.
func (w *spooler) add(chunk []byte, leaf protocol.Hash) error {
	w.index.Lengths = append(w.index.Lengths, uint32(len(chunk)))
	w.index.Leaves = append(w.index.Leaves, leaf)
	if w.size += uint64(len(chunk)); w.size <= maxInMemory {
		w.content = append(w.content, bytes.Clone(chunk))
		return nil
	}

	if err := w.write(append(w.content, chunk)); err != nil {
		return fmt.Errorf("store a part: %w", err)
	}
	w.content = nil
	return nil
}

// write appends chunks to the file. That begins with the index, whose size is known in advance, and which finish writes.
func (w *spooler) write(chunks protocol.Chunks) (err error) {
	if w.file == nil {
		if w.file, err = os.CreateTemp(w.dir, spoolPattern); err != nil {
			return err
		}
		if _, err := w.file.Seek(int64(4+leafSize*w.chunks), io.SeekStart); err != nil {
			return err
		}
	}

	for _, chunk := range chunks {
		if _, err := w.file.Write(chunk); err != nil {
			return err
		}
		w.sums = append(w.sums, checksum(chunk))
	}
	return nil
}

func (w *spooler) finish(s *Parts) (protocol.Part, error) {
	ref := w.index.ref()
	if w.file == nil {
		p := &Part{index: w.index, content: w.content}
		s.cacheSmall(ref.Root, p)
		return protocol.Part{Ref: ref, Source: p}, nil
	}

	if _, err := w.file.WriteAt(appendIndex(nil, w.index), 0); err != nil {
		return protocol.Part{}, err
	}
	rename := os.Rename
	if w.sync {
		rename = func(_, name string) error { return renameDurably(w.file, name) }
	}
	if err := rename(w.file.Name(), s.name(ref.Root)); err != nil {
		return protocol.Part{}, err
	}

	p := newPart(w.file, 0, w.index)
	for i, sum := range w.sums {
		p.checksums[i].Store(sum)
	}
	s.cacheIndex(ref.Root, p)
	return protocol.Part{Ref: ref, Source: p}, nil
}

// renameDurably syncs a file before it gets its name, so that no crash leaves a torn file under that name.
func renameDurably(f *os.File, name string) error {
	if err := durable.Sync(f); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), name); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(name))
}

func (w *spooler) abort() {
	if w.file != nil {
		w.file.Close()
		os.Remove(w.file.Name())
	}
}
