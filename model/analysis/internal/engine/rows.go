package engine

import "consilium/model/table"

// RowRange selects consecutive rows of a table.
func RowRange(t *table.Table, from, to int) *table.Table {
	some := &table.Table{Dictionary: t.Dictionary, Rows: to - from, Columns: make(map[string][]float64, len(t.Columns))}
	for name, values := range t.Columns {
		some.Columns[name] = values[from:to]
	}
	return some
}
