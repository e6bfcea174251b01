package table

import (
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"consilium/model/disclosure"
	"consilium/model/formula"
)

// A file variable, such as an image, has a path in each row. Its column in a Table holds indices into Table.Files, so rows are
// selected and counted as for any other variable. Only a program opens the files.

var extensionName = regexp.MustCompile(`^[a-z0-9]+(\.[a-z0-9]+)*$`)

// setFile makes v a file variable with the extensions of a dictionary's entry.
func (v *Variable) setFile(f variableFile) error {
	if f.Range != nil || f.Levels != nil || f.Codes != nil || f.Step != nil || f.Value != "" {
		return errors.New("file: a variable that names files cannot have a range, levels, codes, step or value")
	}
	if len(f.File) == 0 {
		return errors.New(`file: list the extensions that the files may have, such as file = ["png", "nii.gz"]`)
	}

	for _, text := range f.File {
		extension := strings.ToLower(strings.TrimPrefix(text, "."))
		if !extensionName.MatchString(extension) {
			return fmt.Errorf(`file: %q is not an extension such as "png" or "nii.gz"`, text)
		}
		v.File = append(v.File, extension)
	}
	return nil
}

// refuseFiles returns an error if an expression computes with a file variable or an identifier.
func (d *Dictionary) refuseFiles(e formula.Expr) error {
	for _, name := range e.Names() {
		if v := d.Find(name); v != nil && v.File != nil {
			return fmt.Errorf("%s names files or is free text, which only a program can read: use another variable", name)
		} else if v != nil && v.Identifier {
			return fmt.Errorf("%s is an identifier, which only groups rows, as in cluster = %[1]s: use another variable", name)
		}
	}
	return nil
}

// FileRoot returns the absolute path of the folder to which the paths in file variables are relative. That is folder of table.toml
// or, without it, the folder in which the table lies.
func (m *Mapping) FileRoot() string {
	root := m.commandFolder()
	switch {
	case m.listsFolder() && m.File != "":
		root = m.Path()
	case filepath.IsAbs(m.Files):
		root = m.Files
	case m.Files != "":
		root = filepath.Join(m.Folder, m.Files)
	case len(m.Command) == 0:
		root = filepath.Dir(m.Path())
	}

	if absolute, err := filepath.Abs(root); err == nil {
		return absolute
	}
	return root
}

// TestRows marks about a fraction of the patients as test patients. All rows of one patient get the same mark, and under the same
// secrets a patient keeps that mark when the table changes.
func (t *Table) TestRows(fraction float64, secrets disclosure.Secrets) []bool {
	marks := make([]bool, t.Rows)
	for row := range marks {
		// Identify the patient by the most stable key at hand: the identifier, else the hash of the row, else its position.
		patient := uint64(row)
		if t.Subjects != nil {
			patient = t.Subjects[row]
		} else if t.Patients != nil {
			patient = t.Patients[row]
		}

		seed := secrets.Draw("test", patient)
		marks[row] = float64(binary.BigEndian.Uint64(seed[:])) < fraction*(1<<64) // as in Secrets.HeldBack, with another fraction
	}
	return marks
}
