package tables

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node/tables/mappings"
)

// This file describes the versions of a hospital's table to its own staff. None of its texts may reach a peer or an ssh user.

// Latest returns the snapshot that future studies read. Unlike [Current] it never imports one.
func Latest(home string) (t Table, found bool) {
	_, hash, _ := Snapshots(home) // whoever reads the table reports damage
	return Find(home, hash)
}

// CurrentMapping returns the table that a new study would read: the current snapshot or, if none was taken yet, the source that the home names.
func CurrentMapping(ctx context.Context, home string) (*table.Mapping, error) {
	source, err := Source(home, "")
	if err != nil {
		return nil, err
	}
	if source != "" {
		return table.MappingOf(source)
	}

	current, err := Current(ctx, home)
	if err != nil {
		return nil, err
	}
	return current.Mapping()
}

// Find returns the snapshot with a hash, unless it has been removed.
func Find(home, hash string) (t Table, found bool) {
	all, _, _ := Snapshots(home)
	for _, t := range all {
		if t.Hash == hash && t.File != "" {
			return t, true
		}
	}
	return Table{}, false
}

// Describe identifies a version, as in "export.csv, imported on 3 March 2026, 160 rows (3fa9c1d27b40)".
func Describe(t Table) string {
	return fmt.Sprintf("%s, imported on %s, %s (%.12s)", t.File, t.Cut.Date.Format("2 January 2006"), words.Count(CountRows(t), "row"), t.Hash)
}

// CountRows returns the rows of a snapshot, or 0 if it cannot be read.
func CountRows(t Table) int {
	if t.Cut.Rows > 0 { // releases up to 0.10.0 did not note them
		return t.Cut.Rows
	}

	m, errMapping := t.Mapping()
	data, errRows := os.ReadFile(t.Rows())
	if errMapping != nil || errRows != nil {
		return 0
	}
	lines, err := table.ReadLines(data, m)
	if err != nil {
		return 0
	}
	return len(lines.Rows)
}

// CountPatients returns the patients of a snapshot, who may have several rows each.
func CountPatients(ctx context.Context, t Table) int {
	if report, err := Check(ctx, t, &table.Dictionary{}); err == nil && report.Account != nil && report.Account.Patients > 0 {
		return report.Account.Patients
	}
	return CountRows(t)
}

// Check reads a snapshot by a dictionary, and reports how well it fits.
func Check(ctx context.Context, t Table, d *table.Dictionary) (*table.Report, error) {
	m, err := t.Mapping()
	if err != nil {
		return nil, err
	}
	_, report, err := table.Open(ctx, m, d)
	return report, err
}

// LastImport returns the current snapshot, which decides by what mapping a further export is read.
func LastImport(home string) mappings.Last {
	last, found := Latest(home)
	if home == "" || !found {
		return mappings.Last{}
	}
	m, _ := last.Mapping() // nil if it is damaged, and then an import would replace it
	return mappings.Last{Home: home, Mapping: m, Name: last.Cut.Mapping}
}

// HasChanged reports whether a snapshot has other rows than the earlier one with a hash. Another mapping alone is no change.
func HasChanged(home string, t Table, earlier string) bool {
	if earlier == "" || earlier == t.Hash {
		return false
	}
	before, found := Find(home, earlier)
	if !found {
		return true
	}

	rows, err := os.ReadFile(before.Rows())
	return err != nil || differs(t, rows)
}

// Stale returns a warning if the file from which a snapshot was imported has changed since, and otherwise "". It runs no command, lists no
// folder of images, and reads no pipe.
func Stale(ctx context.Context, home string, t Table) string {
	file := t.Origin()
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return ""
	}

	rows, err := (&table.Mapping{File: file}).Load(ctx)
	if err != nil || !differs(t, rows) {
		return ""
	}
	return fmt.Sprintf("The file %s has changed since it was imported. Studies still read the earlier rows, even of patients who were "+
		"taken out. To import it: `hospital-node data add %s --home %s`", filepath.Base(file), words.Shell(file), words.Shell(home))
}

func differs(t Table, rows []byte) bool {
	own, err := os.ReadFile(t.Rows())
	return err == nil && !bytes.Equal(own, rows)
}
