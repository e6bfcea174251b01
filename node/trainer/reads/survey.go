package reads

import (
	"fmt"
	"os"

	"consilium/internal/base/words"
)

// Survey is what a walk through a hospital's folder has found.
type Survey struct {
	Data
	Files      int
	Bytes      int64
	Unreadable int // files that this process cannot open; 0 in an archive, which the sandbox reads under its own account
}

// Survey goes through a whole folder.
func (s Site) Survey(folder string) (*Survey, error) {
	data, err := s.locate(folder)
	if err != nil {
		return nil, err
	}

	found := &Survey{Data: data}
	err = visit(folder, func(e entry) {
		if e.IsDir() {
			return
		}
		found.Files++
		found.Bytes += e.Size()
		if !data.InPlace && !canOpen(e.original) {
			found.Unreadable++
		}
	})
	if err != nil {
		return nil, err
	}
	return found, nil
}

func canOpen(name string) bool {
	file, err := os.Open(name)
	return err == nil && file.Close() == nil
}

// String returns "/srv/ecg has 1,200 files with 3.1 GB."
func (s *Survey) String() string {
	return fmt.Sprintf("%s has %s with %s.", words.Printable(s.Folder), words.Count(s.Files, "file"), words.Bytes(s.Bytes))
}
