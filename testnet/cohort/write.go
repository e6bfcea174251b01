package cohort

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/durable"
	"consilium/model/table"
)

// DictionaryText returns a dictionary.toml for the tables as they are in memory: codes are resolved, and computed variables are
// columns like any other.
func (c *Cohort) DictionaryText() ([]byte, error) {
	return entriesText(c.Dictionary.Entries(nil))
}

// SourceDictionary returns a dictionary.toml for the files from which the dictionary was drafted.
func (c *Cohort) SourceDictionary() ([]byte, error) {
	// Unlike Entries, the dictionary's JSON has the codes, the magnitudes, and the texts that mean missing.
	var whole struct {
		Missing   []string      `toml:"missing,omitempty"`
		Variables []table.Entry `toml:"-"`
	}
	encoded, err := json.Marshal(c.Dictionary)
	if err == nil {
		err = json.Unmarshal(encoded, &whole)
	}
	if err != nil {
		return nil, err
	}
	head, err := toml.Marshal(whole)
	if err != nil {
		return nil, err
	}
	variables, err := entriesText(whole.Variables)
	return append(head, variables...), err
}

// entriesText writes variables as tables of a dictionary.toml.
func entriesText(entries []table.Entry) ([]byte, error) {
	var text bytes.Buffer
	for _, entry := range entries {
		// An entry's JSON has the keys of the file, without the empty ones.
		var keys map[string]any
		encoded, err := json.Marshal(entry)
		if err == nil {
			err = json.Unmarshal(encoded, &keys)
		}
		if err != nil {
			return nil, err
		}
		delete(keys, "name")

		fmt.Fprintf(&text, "[variable.%q]\n", entry.Name)
		if err := toml.NewEncoder(&text).Encode(keys); err != nil {
			return nil, err
		}
	}
	return text.Bytes(), nil
}

// WriteTables writes each hospital's rows into a folder, and returns the table.toml of each. They
// fit [Cohort.DictionaryText].
func (c *Cohort) WriteTables(dir string) (mappings []string, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}

	confirmed, err := toml.Marshal(map[string]any{"confirm": c.confirmed})
	if err != nil {
		return nil, err
	}

	var files []durable.File
	for i, name := range c.Names {
		rows, patient := withPatientColumn(c.Tables[i])
		text, err := tableText(rows)
		if err != nil {
			return nil, err
		}

		mapping := fmt.Appendf(nil, "file = %q\npatient = %q\n%s%s", name+".csv", patient, writtenFormat, confirmed)
		mappings = append(mappings, filepath.Join(dir, name+".table.toml"))
		files = append(files,
			durable.File{Name: filepath.Join(dir, name+".csv"), Data: text},
			durable.File{Name: mappings[i], Data: mapping})
	}
	return mappings, durable.WriteFiles(0o600, files...)
}

// tableText returns all variables of a table as CSV, in which invalid values stay apart from gaps.
func tableText(t *table.Table) ([]byte, error) {
	var names []string
	hasInvalid := false
	for _, v := range t.Dictionary.Variables {
		names = append(names, v.Name)
		hasInvalid = hasInvalid || slices.ContainsFunc(t.Columns[v.Name], table.IsInvalid)
	}
	text := t.CSV(names)
	if !hasInvalid {
		return text, nil
	}

	records, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil {
		return nil, err
	}
	for column, name := range names {
		for row, x := range t.Columns[name] {
			if table.IsInvalid(x) {
				records[1+row][column] = table.InvalidCell
			}
		}
	}

	var marked bytes.Buffer
	err = csv.NewWriter(&marked).WriteAll(records)
	return marked.Bytes(), err
}

// writtenFormat describes the files of WriteTables, so that nothing is guessed from a hospital's few rows.
const writtenFormat = `separator = ","
decimal = "."
encoding = "utf-8"
row = "all"
totals = "keep"
`

// withPatientColumn returns a table with one more column, which numbers its patients, and the name of that column.
func withPatientColumn(t *table.Table) (*table.Table, string) {
	name := "patient_number"
	for t.Dictionary.Find(name) != nil {
		name += "_"
	}

	var numbers []float64
	for _, patient := range groupRows(t, true, nil) {
		numbers = append(numbers, float64(patient+1))
	}

	wider := *t
	wider.Dictionary = &table.Dictionary{Variables: append(slices.Clone(t.Dictionary.Variables), table.Variable{Name: name})}
	wider.Columns = maps.Clone(t.Columns)
	wider.Columns[name] = numbers
	return &wider, name
}
