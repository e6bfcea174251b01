package store

import (
	"fmt"
	"maps"

	"consilium/protocol"
)

// A round that adds before it opens needs a masked update only until its slices are added, and a restart can compute or fetch it
// again. Such parts are transient: they stay in memory, and end with the next Clear unless Spill has written them.

// Hold is Spool for transient parts.
func (s *Parts) Hold(sources []protocol.Source) (parts []protocol.Part, err error) {
	for _, source := range sources {
		chunks, err := protocol.ReadAll(source)
		if err != nil {
			return nil, err
		}
		p := &Part{index: indexOf(chunks), content: chunks}
		ref := p.index.ref()

		s.mu.Lock()
		s.transient[ref.Root] = p
		s.mu.Unlock()
		parts = append(parts, protocol.Part{Ref: ref, Source: p})
	}
	return parts, nil
}

// Spill stores all transient parts as if they had never been transient. Sparse ones are durable after the next Sync.
func (s *Parts) Spill() error {
	s.mu.Lock()
	whole := maps.Clone(s.transient)
	s.mu.Unlock()

	for root, p := range whole {
		spooled, err := s.Spool([]protocol.Source{p})
		if err != nil {
			return err
		}
		s.mu.Lock()
		delete(s.transient, root)
		s.mu.Unlock()
		if err := spooled[0].Source.(*Part).Close(); err != nil {
			return err
		}
	}
	return s.spillSparse()
}

func (s *Parts) spillSparse() error {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, w := range s.sparse {
		if w.pack != nil {
			continue
		}
		if err := s.moveToPack(w); err != nil {
			return fmt.Errorf("store a part: %w", err)
		}
	}
	return nil
}
