package table

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"consilium/internal/base/words"
)

// dictionaryJSON is a dictionary as a model's JSON file embeds it, so that predictions read new patients as the training did. Its
// variables have the form and the order of dictionary.toml.
type dictionaryJSON struct {
	Missing   []string `json:"missing"`
	Variables []Entry  `json:"variables"`
}

// Entry is a variable in the form of dictionary.toml, for programs.
type Entry struct {
	Name string `json:"name"`
	variableFile
}

// Values describes the possible values: "18 to 110 years".
func (e Entry) Values() string {
	if e.Identifier {
		return "an identifier, whose values stay in the hospital"
	}
	if e.Text {
		return "free text"
	}
	if e.File != nil {
		return "files: " + strings.Join(e.File, ", ")
	}
	if e.Levels != nil {
		return strings.Join(e.Levels, ", ")
	}
	return strings.TrimSpace(fmt.Sprintf("%v to %v %s", e.Range[0], e.Range[1], e.Unit))
}

// Entries returns the named variables, or all if names is nil, for descriptions of results. It leaves out codes, missing-value codes,
// expressions and magnitudes, which only say how a table is read.
func (d *Dictionary) Entries(names []string) (all []Entry) {
	wanted := asSet(names)
	for _, v := range d.Variables {
		if names == nil || wanted[v.Name] {
			f := v.file()
			f.Codes = nil
			f.Missing = nil
			f.Value = ""
			f.Magnitude, f.Skewed, f.NinthDecile = 0, false, 0
			all = append(all, Entry{v.Name, f})
		}
	}
	return all
}

// MarshalJSON writes the variables in the form of dictionary.toml, without populations.
func (d *Dictionary) MarshalJSON() ([]byte, error) {
	out := dictionaryJSON{Missing: d.Missing, Variables: []Entry{}}
	for _, v := range d.Variables {
		out.Variables = append(out.Variables, Entry{v.Name, v.file()})
	}
	return json.Marshal(out)
}

// file returns the variable in the form of a dictionary's text.
func (v *Variable) file() variableFile {
	f := variableFile{
		Label:   v.Label,
		Unit:    v.Unit,
		Levels:  v.Levels,
		File:    v.File,
		Codes:   anyOf(v.Codes),
		Missing: anyOf(v.Missing),
		Ordered: v.Ordered,
		Numeric: v.AsNumber,
	}

	// Only numbers and dates have a range in the file. That of an identifier is implied.
	f.Identifier = v.Identifier
	if v.Levels == nil && v.File == nil && !v.Identifier {
		f.Range = []any{v.Range[0], v.Range[1]}
		f.Magnitude, f.Skewed, f.NinthDecile = v.Magnitude, v.Skewed, v.NinthDecile
		if v.Date {
			f.Range = []any{dayText(v.Range[0]), dayText(v.Range[1])}
		}
	}
	f.Text = v.Text
	if v.Text {
		f.File = nil // free text is stored as a file variable, but is not written as one
	}
	if v.Step > 0 {
		f.Step = &v.Step
	}
	if v.Value != nil {
		f.Value = v.Value.String()
	}
	return f
}

func anyOf(texts []string) (values []any) {
	for _, text := range texts {
		values = append(values, text)
	}
	return values
}

// UnmarshalJSON checks its input as ParseDictionary does, except that a variable may have a name such as "ASA class". A
// demonstration names its variables as the question spells their columns, in backticks if need be.
func (d *Dictionary) UnmarshalJSON(data []byte) error {
	var in dictionaryJSON
	if err := json.Unmarshal(norm.NFC.Bytes(data), &in); err != nil {
		return err
	}
	*d = Dictionary{Missing: in.Missing}
	d.Missing = words.Add(d.Missing, "")

	seen := map[string]bool{}
	for i, v := range in.Variables {
		if v.Name == "" || strings.ContainsFunc(v.Name, IsControl) {
			return fmt.Errorf("variable %q: its name is empty or contains a control character", v.Name)
		}

		err := errors.New("it appears twice")
		if !seen[v.Name] {
			seen[v.Name] = true
			err = d.addVariable(v.Name, v.variableFile)
		}
		if err == nil && v.Value != "" {
			err = d.checkValue(i)
		}
		if err != nil {
			return fmt.Errorf("variable %q: %w", v.Name, err)
		}
	}
	return nil
}

// Only returns a dictionary of some variables, and of those from which they are computed.
func (d *Dictionary) Only(names []string) *Dictionary {
	wanted := asSet(names)
	some := &Dictionary{Missing: d.Missing}
	for _, v := range slices.Backward(d.Variables) { // a value is computed from variables above it
		if !wanted[v.Name] {
			continue
		}
		if v.Value != nil {
			maps.Copy(wanted, asSet(v.Value.Names()))
		}
		some.Variables = append(some.Variables, v)
	}
	slices.Reverse(some.Variables)
	return some
}
