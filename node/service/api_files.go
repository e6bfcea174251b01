package service

import (
	"context"
	"fmt"
	"path/filepath"

	"consilium/internal/base/strict"
	"consilium/node/study"
	"consilium/node/study/documents"
	"consilium/node/study/proposal"
)

// Files returns the files of a study as they were proposed, including the source of any training program.
func (s *Service) Files(ctx context.Context, name string) (files map[string][]byte, err error) {
	e, _, err := s.lookUp(ctx, name)
	if err != nil {
		return nil, err
	}
	return e.Study.Proposal.Files, nil
}

// ReadStudy reads and validates a study file and the files that it names, for Wanted.Files. An error names the file and the line.
func ReadStudy(file string) (map[string][]byte, error) {
	text, err := strict.ReadAtMost(file, study.MaxFile)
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

	// Propose is called only for its check of the name, so the ID does not matter.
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
