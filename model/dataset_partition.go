package model

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"

	"consilium/model/table"
)

// DealTables returns a CSV text for each hospital of a demonstration, so that each node can read a table of its own. It serves tasks
// with a single file or a generator. [Task.ReadTable] of the i-th text gives the rows of the i-th hospital of [Task.Load], so rows with
// missing values are left out.
func (t *Task) DealTables(dir string, hospitals int, seed uint64) (tables [][]byte, err error) {
	if t.Generator != nil {
		for i := 0; i < hospitals && err == nil; i++ {
			tables = append(tables, nil)
			tables[i], err = SyntheticTable(seed, i, hospitals)
		}
		return tables, err
	}
	if t.SingleFile == nil {
		return nil, fmt.Errorf("deal task %s: it has no single file", t.Name)
	}
	if hospitals < 1 || hospitals > maxParties {
		return nil, fmt.Errorf("deal task %s: %d hospitals; it must be between 1 and %d", t.Name, hospitals, maxParties)
	}

	m := &table.Mapping{File: t.SingleFile.File, Folder: dir, Unnamed: t.Table.Columns}
	text, err := m.Load(context.Background())
	if err != nil {
		return nil, fmt.Errorf("deal task %s: %w", t.Name, err)
	}
	// The text is read twice: as the task's rows, to learn which are complete, and as lines, to copy their cells unchanged.
	_, _, used, err := t.readRows(text, m)
	if err != nil {
		return nil, fmt.Errorf("deal task %s: read table %w", t.Name, err)
	}

	lines, err := table.ReadLines(text, m)
	if err != nil {
		return nil, fmt.Errorf("deal task %s: %w", t.Name, err)
	}
	for _, rows := range dealRows(len(used), hospitals, seed) {
		var text bytes.Buffer
		w := csv.NewWriter(&text)
		w.Comma = rune(t.Table.Separator[0])
		if t.Table.Header {
			_ = w.Write(lines.Names) // into memory: Flush cannot fail either
		}
		for _, row := range rows {
			var record []string
			for _, cell := range lines.Rows[used[row]].Cells {
				record = append(record, string(cell))
			}
			_ = w.Write(record)
		}
		w.Flush()
		tables = append(tables, text.Bytes())
	}
	return tables, nil
}
