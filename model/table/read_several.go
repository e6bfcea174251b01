package table

import (
	"context"
	"fmt"
)

// Together reads the tables of several hospitals, each once, for one person who holds them all. Without a dictionary it drafts
// one from the common columns. Values that do not fit it are missing, and noted.
func Together(ctx context.Context, mappings []*Mapping, d *Dictionary) (*Dictionary, []*Table, []*Report, []LeftOut, error) {
	var tables []*Table
	var reports []*Report
	draft := &drafter{unattended: true}
	for _, m := range mappings {
		s, err := m.sheet(ctx, d)
		if err != nil {
			return nil, nil, nil, nil, err
		}
		if d == nil {
			draft.add(s, m)
			continue
		}
		t, r, err := s.read(m, d)
		if err != nil {
			return nil, nil, nil, nil, fmt.Errorf("%s: %w", m.Source(), err)
		}
		tables = append(tables, t)
		reports = append(reports, r)
	}

	if d != nil {
		return d, tables, reports, nil, nil
	}
	tables, reports, err := draft.draft()
	return draft.dictionary, tables, reports, draft.left, err
}

// sheet loads the table that a mapping names, and finds its header and its patients' rows. d may be nil.
func (m *Mapping) sheet(ctx context.Context, d *Dictionary) (*sheet, error) {
	data, listing, err := m.load(ctx)
	if err != nil {
		return nil, err
	}

	// A node that stops must not take that for a fault of a study's snapshot.
	own := *m
	if m.Stored == NotStored {
		own.Options.ctx = ctx
	}
	s, err := newSheetFor(data, &own, d)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", m.Source(), err)
	}
	s.listing = listing
	s.ctx = ctx
	return s, nil
}

// add adds a table to a draft. The drafter fills in the mapping's columns, and so works on a copy.
func (d *drafter) add(s *sheet, m *Mapping) {
	own := m.clone()
	// Nobody is there to decide about cells that do not fit an unattended draft, so they are missing.
	own.Lenient = d.unattended
	d.options = m.Options
	d.sheets = append(d.sheets, s)
	d.mappings = append(d.mappings, own)
	d.profilers = append(d.profilers, newProfiler(s, own))
}
