package service

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/internal/core/books"
	"consilium/node/proposal"
)

// noticeFile is the append-only file of an epoch's notices, one on each line. It is compacted when the node starts.
type noticeFile struct{ *os.File }

// openNotices loads the file into the book, compacts it, and opens it for appending. A last line torn by a power cut is dropped.
// That is safe, since other hospitals resend their notices, and this hospital's own are durable before they are sent.
func openNotices(name string, book *proposal.Book) (*noticeFile, error) {
	stored, err := books.ReadNotices(name)
	if err != nil {
		return nil, err
	}
	book.Restore(stored...) // drops the notices of other rosters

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

// append writes notices and syncs the file.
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
