package service

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"consilium/internal/base/strict"
	"consilium/node/documents"
	"consilium/node/proposal"
	"consilium/node/study"
)

// Files returns a study as it was proposed: its settings, and the program that would run.
func (s *Service) Files(ctx context.Context, name string) (files map[string][]byte, err error) {
	err = s.ask(ctx, func() error {
		p, err := s.find(name)
		if _, earlier := s.findEarlier(name); err != nil && earlier != nil {
			p, err = earlier, nil
		}
		if err == nil {
			files = p.Proposal.Files
		}
		return err
	})
	return files, err
}

// ReadStudy reads a study that is to be proposed, and the files that it names, as `run --study` does. An error names the file
// and the line.
func ReadStudy(file string) (map[string][]byte, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{proposal.StudyFile: text}
	s, err := study.Parse(text, func(name string) ([]byte, error) {
		data, err := study.Beside(filepath.Dir(file))(name)
		if err == nil {
			files[name] = data
		}
		return data, err
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if err := s.Propose([32]byte{}); err != nil {
		return nil, fmt.Errorf("%s: line %d: %w", file, max(1, strict.Line(string(text), "name")), err)
	}
	if list, _, err := documents.Attached(filepath.Dir(file), s); err != nil {
		return nil, err
	} else if list != nil {
		files[proposal.DocumentsFile] = proposal.ListDocuments(list)
	}
	return files, nil
}
