package table

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/disclosure"
	"consilium/model/formula"
)

// A file variable, such as an image, has a path in each row. Its column in a Table holds indices into Table.Files, so rows are
// selected and counted as for any other variable. Only a program opens the files.

var extensionName = regexp.MustCompile(`^[a-z0-9]+(\.[a-z0-9]+)*$`)

// setFile makes v a file variable with the extensions of a dictionary's entry.
func (v *Variable) setFile(f variableFile) error {
	if f.Range != nil || f.Levels != nil || f.Codes != nil || f.Step != nil || f.Value != "" {
		return errors.New("file: a variable that names files has no range, levels, codes, step or value")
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
			return fmt.Errorf("%s names files, which only a program can read: use another variable", name)
		} else if v != nil && v.Identifier {
			return fmt.Errorf("%s is an identifier, which only groups rows, as in cluster = %[1]s: use another variable", name)
		}
	}
	return nil
}

// extensionOf returns the first of the extensions with which a file's name ends, or "".
func extensionOf(name string, extensions []string) string {
	name = strings.ToLower(name)
	for _, extension := range extensions {
		if strings.HasSuffix(name, "."+extension) {
			return extension
		}
	}
	return ""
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

// findFiles fills the column of a file variable. A row whose file is absent or has another extension is missing, and counted. The
// report gives lines and never paths, which often contain a patient's name or number.
func (o *opening) findFiles(t *target, rows int) {
	v, root := t.variable, o.mapping.FileRoot()
	values := slices.Repeat([]float64{math.NaN()}, rows)
	t.column = formula.Column{Values: values}
	if t.expr != nil {
		o.report.decide(t.name, fmt.Sprintf("names files, so column.%s in table.toml has to be the name of a column", t.name))
	}
	if t.plain == nil {
		return
	}

	// The cells are read again because paths must keep their bytes, and inputs normalise Unicode.
	var paths []string
	var absent, foreign misfits
	visited := -1
	_, _ = o.sheet.each(func(line int, cells [][]byte) { // has been read without an error before
		visited++
		row, name := o.tableRow(visited), string(trim(cells[t.plain.at]))
		if means, known := t.plain.rules.of(name, '.'); name == "" || known && math.IsNaN(means) || !math.IsNaN(values[row]) {
			return
		}

		switch path := resolve(root, name); {
		case extensionOf(name, v.File) == "":
			foreign.add("", line)
		case !isFile(path):
			absent.add("", line)
		default:
			values[row], paths = float64(len(paths)), append(paths, path)
		}
	}, nil)

	if o.files == nil {
		o.files = map[string][]string{}
	}
	o.files[t.name] = paths
	o.report.absentFiles(v, root, len(paths), &absent, &foreign)
	o.report.missing(v.Name, values)
}

func resolve(root, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(root, filepath.FromSlash(name))
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// absentFiles reports the rows of a file variable that cannot be used. If most files are absent, the folder is probably wrong or
// not mounted, and a person has to decide.
func (r *Report) absentFiles(v *Variable, root string, found int, absent, foreign *misfits) {
	if foreign.rows > 0 {
		r.add(Finding{
			Decide:   found == 0 && absent.rows == 0,
			Variable: v.Name,
			Message: fmt.Sprintf("names a file that does not end in %s in %s: missing there", words.Or(v.File),
				words.Count(foreign.rows, "row")),
			Rows:  foreign.rows,
			Lines: foreign.lines,
		})
	}
	if absent.rows == 0 {
		return
	}

	f := Finding{
		Decide:   absent.rows > found,
		Variable: v.Name,
		Message:  fmt.Sprintf("%s missing from %s", words.Count(absent.rows, "file is", "files are"), root),
		Rows:     absent.rows,
		Lines:    absent.lines,
	}
	if f.Decide {
		f.Hint = `folder = "…", to which the paths are relative`
	}
	r.add(f)
}

// TestRows marks about a fraction of the patients as test patients. All rows of one patient get the same mark, and under the same
// secrets a patient keeps that mark when the table changes.
func (t *Table) TestRows(fraction float64, secrets disclosure.Secrets) []bool {
	marks := make([]bool, t.Rows)
	for row := range marks {
		patient := uint64(row)
		if t.Subjects != nil {
			patient = t.Subjects[row]
		} else if t.Patients != nil {
			patient = t.Patients[row]
		}

		seed := secrets.Draw("test", patient)
		marks[row] = float64(binary.BigEndian.Uint64(seed[:])) < fraction*(1<<64)
	}
	return marks
}
