package store

import (
	"path/filepath"
	"strings"

	"consilium/protocol"
)

// sparseSuffix follows the root in the name of a file with a single sparse part, as releases up to 0.4.0 wrote them.
const sparseSuffix = ".sparse"

// readSparseFile returns the part in such a file, which has the layout of a region without its head, or none if the file is torn.
// A round that resumes after an upgrade may have attested its chunks.
func (s *Parts) readSparseFile(in *pack) []Sparse {
	var root protocol.Hash
	if root.UnmarshalText([]byte(strings.TrimSuffix(filepath.Base(in.file.Name()), sparseSuffix))) != nil {
		return nil
	}
	w, err := s.readSparse(in, 0, root)
	if err != nil {
		return nil
	}
	return []Sparse{w}
}
