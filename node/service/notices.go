package service

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/node/proposal"
)

// noticeFile, in a home, holds all notices about studies, one a line. It grows with every notice, and is compacted when the node
// starts.
type noticeFile struct{ *os.File }

// openNotices fills the book from the file. The other hospitals send again what a power cut has torn. This hospital's own
// notices are durable before they are sent.
func openNotices(name string, book *proposal.Book) (*noticeFile, error) {
	held, err := readNotices(name)
	if err != nil {
		return nil, err
	}
	book.Restore(held...) // it drops those of an earlier roster

	var live bytes.Buffer
	for _, n := range book.Notices() {
		live.Write(append(n.Encode(), '\n'))
	}
	if err := durable.WriteFile(name, live.Bytes(), 0o600); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(name, os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	return &noticeFile{f}, nil
}

func readNotices(name string) (held []*proposal.Notice, err error) {
	text, err := durable.ReadFile(name)
	if err != nil {
		return nil, err
	}
	for line := range bytes.Lines(text) {
		whole, ended := bytes.CutSuffix(line, []byte("\n"))
		if !ended { // torn by a power cut
			break
		}
		n, err := proposal.Decode(whole)
		if err != nil {
			return nil, fmt.Errorf("%s: line %d is damaged: %w; put the file back from a copy: it holds what this hospital has answered",
				name, len(held)+1, err)
		}
		held = append(held, &n)
	}
	return held, nil
}

func (f *noticeFile) append(news []*proposal.Notice) error {
	var lines bytes.Buffer
	for _, n := range news {
		lines.Write(append(n.Encode(), '\n'))
	}
	_, err := f.Write(lines.Bytes())
	if err == nil {
		err = f.Sync()
	}
	if err != nil {
		return fmt.Errorf("append to %s: %w", filepath.Base(f.Name()), err)
	}
	return nil
}
