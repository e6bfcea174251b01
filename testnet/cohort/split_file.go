package cohort

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/durable"
	"consilium/model/table"
	"consilium/testnet/input"
)

// Parts are the files into which [SplitFile] has divided a table.
type Parts struct {
	Names    []string // of the hospitals
	Mappings []string // the table.toml of each, beside its CSV file
	Note     string   // on their sizes; empty for an even split

	source  *table.Mapping
	records [][]byte  // of the source, below the columns' names
	owners  []float64 // of each record: see assignRecords
}

// SplitFile partitions a table among that many hospitals (0: the default), and writes each one's part into dir. It keeps all columns
// and the spelling of their cells, so any dictionary that fits the table also fits the parts.
func SplitFile(ctx context.Context, dir, dictionary, file string, hospitals int, about Asked) (*Parts, error) {
	p, err := splitFile(ctx, dir, dictionary, file, hospitals, about)
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	return p, nil
}

func isPlainFile(m *table.Mapping) bool {
	info, err := os.Stat(m.Path())
	return len(m.Command) == 0 && err == nil && info.Mode().IsRegular()
}

func splitFile(ctx context.Context, dir, dictionary, file string, hospitals int, about Asked) (*Parts, error) {
	c, left, _, err := readUndecided(ctx, dictionary, []string{file}, about) // each part's node asks for its own decisions
	if err != nil {
		return nil, err
	}
	a, err := c.assignRows(ctx, file, about, left, hospitals)
	if err != nil {
		return nil, err
	}

	m, err := about.MappingOf(file)
	if err != nil {
		return nil, err
	}
	d := c.Dictionary
	if dictionary == "" { // only the rows are needed
		d = &table.Dictionary{}
	}
	records, owners, err := assignRecords(ctx, m, d, c.Tables[0], a.owners)
	if err != nil {
		return nil, err
	}
	p := &Parts{Names: a.names, Note: a.note, source: m, records: records[1:], owners: owners}
	texts, err := p.texts(records[0])
	if err != nil {
		return nil, err
	}

	keys, err := keysOfParts(file, m, about.Answers.For(file))
	if err != nil {
		return nil, err
	}
	keeper, err := newFormatKeeper(ctx, m, c.Dictionary, about.Variables)
	if err != nil {
		return nil, err
	}
	if keeper.patient != "" {
		keys["patient"] = keeper.patient
	}

	var files []durable.File
	for h, text := range texts {
		name := a.names[h]
		keys["file"] = name + ".csv"
		text, mapping, err := keeper.keep(keys, text, func(row int) bool { return row < len(a.owners) && a.owners[row] == h })
		if err != nil {
			return nil, err
		}

		p.Mappings = append(p.Mappings, filepath.Join(dir, name+".table.toml"))
		files = append(files, durable.File{Name: filepath.Join(dir, name+".csv"), Data: text}, durable.File{Name: p.Mappings[h], Data: mapping})
	}
	return p, durable.WriteFiles(0o600, files...)
}

// texts returns each hospital's records below a head. Rows that are no patients, such as totals, are left out.
func (p *Parts) texts(head []byte) ([][]byte, error) {
	texts := make([][]byte, len(p.Names))
	for i, owner := range p.owners {
		if !math.IsNaN(owner) {
			texts[int(owner)] = append(texts[int(owner)], p.records[i]...)
		}
	}
	for h, rows := range texts {
		if rows == nil {
			return nil, fmt.Errorf("%s has too few patients for %d hospitals: use fewer hospitals", p.source.Source(), len(texts))
		}
		texts[h] = slices.Concat(head, rows)
	}
	return texts, nil
}

// assignRecords returns a source as records of CSV, of which the first has the columns' names, and the hospital of each further one.
// That is NaN for a record that is no patient's.
func assignRecords(ctx context.Context, m *table.Mapping, d *table.Dictionary, read *table.Table, owners []int) ([][]byte, []float64, error) {
	data, _, err := m.LoadWithSummary(ctx)
	if err != nil {
		return nil, nil, err
	}
	all, _, layout, err := table.ReadWithLayout(data, m, d)
	if err != nil {
		return nil, nil, err
	}

	// all also has the rows that row = "first" or "last" has left out of read. They go where their patient goes.
	ownerOfSubject := map[uint64]int{}
	for row, subject := range read.Subjects {
		ownerOfSubject[subject] = owners[row]
	}
	ownerOfRow := make([]float64, all.Rows)
	for row := range ownerOfRow {
		switch {
		case all.Rows == read.Rows:
			ownerOfRow[row] = float64(owners[row])
		case all.Subjects != nil && read.Subjects != nil:
			ownerOfRow[row] = float64(ownerOfSubject[all.Subjects[row]])
		default:
			return nil, nil, fmt.Errorf("%s has changed while it was being split: try again", m.Source())
		}
	}

	ownerOfRecord, err := layout.Spread(ownerOfRow)
	if err != nil {
		return nil, nil, err
	}
	text, err := layout.Extend()
	return splitRecords(text), ownerOfRecord, err
}

// splitRecords splits what package csv has written into its records, with their line ends. A quoted cell may span lines.
func splitRecords(text []byte) (records [][]byte) {
	var record []byte
	quotes := 0
	for line := range bytes.Lines(text) {
		record = append(record, line...)
		if quotes += bytes.Count(line, []byte(`"`)); quotes%2 == 0 {
			records = append(records, record)
			record = nil
		}
	}
	return records
}

// keysOfParts returns the table.toml of a table's parts, without the key file. It has the keys of the table's own table.toml, if it has
// one, and the answers, except for those that describe a source which the parts no longer have.
func keysOfParts(file string, m *table.Mapping, answers []string) (keys map[string]any, err error) {
	var text []byte
	if isMapping(file) {
		if text, err = os.ReadFile(file); err != nil {
			return nil, err
		}
	}
	if text, err = table.WithAnswers(text, answers); err != nil {
		return nil, err
	}
	keys = map[string]any{}
	if err := toml.Unmarshal(text, &keys); err != nil {
		return nil, err
	}

	for key := range strings.FieldsSeq("command runs_in columns layout encoding sheet hidden merged") {
		delete(keys, key)
	}
	keys["folder"] = m.FileRoot() // a column may name files, which stay where they are
	return keys, nil
}
