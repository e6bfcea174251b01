package cut

import "bytes"

const (
	// Changed is the number of changed patients from which release 0.1.0 took a new snapshot.
	//
	// Deprecated: every table is taken in whole.
	Changed = 100
	// Alike is the smallest group of changed patients that release 0.1.0 took in.
	//
	// Deprecated: use [Few].
	Alike = 10
)

// Enough reports whether the changes make a new snapshot, which any change does.
//
// Deprecated: every table is taken in whole. Use [Changes.Few] to warn of a small difference.
func (c Changes) Enough() bool { return c.All > 0 || c.Columns }

// Text returns the snapshot as a CSV file.
//
// Deprecated: a home keeps the table's own file; see package consilium/node/tables.
func (c Cut) Text() []byte {
	text := bytes.Clone(c.Lines.Head)
	for _, line := range c.Lines.Rows {
		text = append(text, line.Text...)
		if !bytes.HasSuffix(text, []byte("\n")) && !bytes.HasSuffix(text, []byte("\r")) {
			text = append(text, '\n')
		}
	}
	return text
}
