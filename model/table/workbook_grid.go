package table

import "io"

// grid holds the cells of a workbook's sheet, and what the workbook knows about them beyond their texts. Row i is line i+1.
type grid struct {
	rows  []gridRow
	width int // of the longest row
	// filled maps each cell that a merged cell covers to the cell whose value it takes.
	filled map[cellPlace]cellPlace

	merged     []cellRange
	uncomputed []cellPlace // formulas without a result
	filtered   bool        // the sheet has a filter, which may be what hides rows
	// exactTexts reads every cell by its text alone, stored numbers too, as releases up to 0.2.0 did. They took a text such as 124.300 for
	// a decimal.
	exactTexts bool

	corrections map[int][]correction   // by line, until the cells are read
	former      map[int]map[int][]byte // by column and line, the texts that corrections have replaced
}

// gridRow ends with its last cell that has a value or a formula.
type gridRow struct {
	text   []byte   // of all cells
	ends   []uint32 // of each cell in text
	stored []bool   // by column: the cell is stored as a number
	hidden bool
}

type cellPlace struct{ line, column int }

type cellRange struct{ first, last cellPlace }

func (r *gridRow) set(cells []string) {
	size := 0
	for _, cell := range cells {
		size += len(cell)
	}

	r.text = make([]byte, 0, size)
	r.ends = make([]uint32, len(cells))
	for i, cell := range cells {
		r.text = append(r.text, cell...)
		r.ends[i] = uint32(len(r.text))
	}
}

func (r *gridRow) cell(column int) []byte {
	switch {
	case column >= len(r.ends):
		return nil
	case column == 0:
		return r.text[:r.ends[0]]
	}
	return r.text[r.ends[column-1]:r.ends[column]]
}

// isStored reports whether a cell is stored as a number, and so has a decimal point whatever mark the texts of its column have. With
// exactTexts no cell counts as stored, so that all are read by their texts, with one mark for the whole column.
func (g *grid) isStored(line, column int) bool {
	if from, ok := g.filled[cellPlace{line, column}]; ok {
		line = from.line
		column = from.column
	}
	stored := g.rows[line-1].stored
	return !g.exactTexts && column < len(stored) && stored[column]
}

// gridReader is the rowReader of a workbook.
type gridReader struct {
	grid  *grid
	at    int
	cells [][]byte
}

func (r *gridReader) next() (int, error) {
	g := r.grid
	if r.at >= len(g.rows) {
		return 0, io.EOF
	}
	row := &g.rows[r.at]
	r.at++

	r.cells = r.cells[:0]
	for column := range row.ends {
		r.cells = append(r.cells, row.cell(column))
	}

	// Merged cells may reach beyond the row's last value. r.at has been advanced, so it is the row's line.
	for column := 0; len(g.filled) > 0 && column < g.width; column++ {
		if from, ok := g.filled[cellPlace{r.at, column}]; ok {
			r.cells = pad(r.cells, column+1)
			r.cells[column] = g.rows[from.line-1].cell(from.column)
		}
	}
	return r.at, nil
}

func (r *gridReader) row() [][]byte { return r.cells }

func (r *gridReader) position() position { return position{at: r.at, line: r.at + 1} }
