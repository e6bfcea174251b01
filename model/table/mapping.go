package table

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"consilium/internal/base/account"
	"consilium/internal/base/strict"
	"consilium/model/table/internal/folder"
)

// Mapping says how to read a hospital's own table. It is the hospital's table.toml, and never leaves it. For a CSV file that has
// the dictionary's names it is &Mapping{File: name}.
type Mapping struct {
	File    string   `toml:"file"`    // relative to Folder
	Command []string `toml:"command"` // instead of File: writes CSV to its standard output
	RunsIn  string   `toml:"runs_in"` // the folder in which Command runs, relative to Folder
	Columns []string `toml:"columns"` // names, for a file without them

	// Files is the folder, relative to Folder, in which the paths of file variables begin. Without File and Command, the images in
	// it are the table. File may name such a folder, too.
	Files string `toml:"folder"`
	// Layout says what the levels of subfolders in a folder of images stand for, from the top: "class/patient", "*/class". It is
	// guessed if it is empty.
	Layout string `toml:"layout"`

	Encoding string `toml:"encoding"` // as in HTML, such as windows-1252; empty: UTF-8

	// These fields are guessed where they are empty.
	Separator string `toml:"separator"`
	Decimal   string `toml:"decimal"` // "." or ","
	Dates     string `toml:"dates"`   // dd/mm/yyyy or mm/dd/yyyy, or with yy
	Sheet     string `toml:"sheet"`   // of an Excel workbook

	Patient string `toml:"patient"` // the column that identifies patients, or none
	Row     string `toml:"row"`     // which of a patient's rows counts: first, last, merge, or all where each is one, such as an admission
	Totals  string `toml:"totals"`  // keep: rows that look like totals, means or headings are patients
	Hidden  string `toml:"hidden"`  // keep or skip the hidden rows of a workbook
	Merged  string `toml:"merged"`  // fill the rows that a merged cell covers with its value, or keep them empty

	Missing []string                  `toml:"missing"` // texts that mean missing here, besides the dictionary's
	Column  map[string]string         `toml:"column"`  // by variable: a column's name, or an expression over several
	Recode  map[string]map[string]any `toml:"recode"`  // by variable: a text or number in the file, and what it means
	Confirm map[string][]any          `toml:"confirm"` // by variable: numbers that are no codes, and "unit" if it has the dictionary's

	Folder  string   `toml:"-"` // in which File is, and Command runs; "" is the current one
	Strict  bool     `toml:"-"` // a person has to decide about values out of range
	Unnamed []string `toml:"-"` // names for the columns of a file that has none, where Columns says nothing
	Lenient bool     `toml:"-"` // what does not fit is missing, and only noted: for a dictionary that was drafted, or for predictions
	Inspect bool     `toml:"-"` // look into the files of file variables, and make those missing that are damaged or of another kind
	Stored  Storage  `toml:"-"`

	// For [Together] without a dictionary: Asked has the columns that questions use, which are variables even if they look like
	// identifiers. Clusters has those that they use only to group rows, which become identifiers. Categories has those whose
	// values are all levels, however rare. Offsets has those that they use only in an offset, which may be constant.
	Asked, Clusters, Categories, Offsets []string `toml:"-"`

	Options Options `toml:"-" json:"-"`
}

// Storage says whether a table is a snapshot in a hospital's home, and which release took it.
type Storage int

const (
	// NotStored is a file or a command's output.
	NotStored Storage = iota
	// Snapshot is a stored copy of a table. Snapshots are compared with each other without a dictionary, so table.toml has to name a
	// sheet that only the dictionary would suggest.
	Snapshot
	// StoredEarlier is a snapshot that a release up to 0.2.0 took. Checks that were added since then give notes and need no decision.
	StoredEarlier
	// BegunEarlier is such a snapshot, read for a study that began under such a release. It is read by that release's rules, so that the
	// study continues on exactly the same rows and values.
	BegunEarlier
)

func (s Storage) isEarlier() bool { return s == StoredEarlier || s == BegunEarlier }

// clone returns a copy with its own Column and Recode.
func (m *Mapping) clone() *Mapping {
	own := *m
	own.Column = maps.Clone(m.Column)
	own.Recode = map[string]map[string]any{}
	if own.Column == nil {
		own.Column = map[string]string{}
	}
	for name, texts := range m.Recode {
		own.Recode[name] = maps.Clone(texts)
	}
	return &own
}

// Names of both files, in a hospital's home and beside a study.
const (
	MappingFile    = "table.toml"
	DictionaryFile = "dictionary.toml"
)

// MappingOf reads the table that people name: a CSV file, or a table.toml that says how to read one.
func MappingOf(path string) (*Mapping, error) {
	if strings.EqualFold(filepath.Ext(path), ".toml") {
		return ReadMapping(path)
	}
	return &Mapping{File: path}, nil
}

// MappingIn is [MappingOf] for a command with the flag --encoding, which overrides table.toml unless it is empty.
func MappingIn(path, encoding string) (*Mapping, error) {
	m, err := MappingOf(path)
	if err == nil && encoding != "" {
		m.Encoding = encoding
	}
	return m, err
}

// In makes the path of a mapping's file, or of the folder in which its command runs, relative to another folder, in which the
// table.toml will be.
func (m *Mapping) In(folder string) error {
	if m.Files != "" {
		m.Files = m.FileRoot()
	}

	var err error
	switch {
	case len(m.Command) > 0:
		if m.RunsIn, err = relativeTo(folder, m.commandFolder()); m.RunsIn == "." {
			m.RunsIn = ""
		}
	case m.File != "":
		m.File, err = relativeTo(folder, m.Path())
	}
	m.Folder = folder
	return err
}

func relativeTo(folder, path string) (string, error) {
	from, err := filepath.Abs(folder)
	if err != nil {
		return "", err
	}
	to, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}

	if relative, err := filepath.Rel(from, to); err == nil {
		return relative, nil
	}
	return to, nil // on another drive
}

func (m *Mapping) commandFolder() string {
	if m.RunsIn == "" {
		return m.Folder
	}
	return resolve(m.Folder, m.RunsIn)
}

// ReadMapping reads a table.toml. An error names the file and the line, and says what to do.
func ReadMapping(path string) (*Mapping, error) {
	text, err := account.ReadFile(path)
	if err != nil {
		return nil, err
	}
	m, err := ParseMapping(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Base(path), err)
	}
	m.Folder = filepath.Dir(path)
	return m, nil
}

// ParseMapping reads the text of a table.toml.
func ParseMapping(text []byte) (*Mapping, error) {
	text = norm.NFC.Bytes(text)

	// A line such as recode.x = … that is pasted below [column] would become a key of that table.
	for _, key := range keysInOrder(text) {
		if len(key) > 2 && slices.Contains(keysOfVariables, key[0]) && slices.Contains(keysOfVariables, key[1]) {
			return nil, atLine(text,
				fmt.Errorf("it is inside the section [%s]: move it above the first section, or into "+
					"[%s] without %s", key[0], key[1], key[1]+"."),
				key...)
		}
	}

	m := &Mapping{}
	if err := strict.TOML(text, m); err != nil {
		return nil, err
	}
	order := strings.ToLower(m.Dates)
	_, wrongLayout := folder.ParseLayout(m.Layout)
	for _, c := range []struct {
		key   string
		wrong error
	}{
		{"separator", check(m.Separator == "" || len(m.Separator) == 1 && !strings.Contains("\"\n\r", m.Separator),
			`write one character, such as ";" or "\t"`)},
		{"decimal", check(m.Decimal == "" || m.Decimal == "." || m.Decimal == ",", `write "." or ","`)},
		{"dates", check(order == "" || orderOf(order) != 0, `write "dd/mm/yyyy" or "mm/dd/yyyy", whatever stands between the parts; `+
			`with yy, `+
			`years have two digits`)},
		{"row", check(slices.Contains([]string{"", rowFirst, rowLast, rowMerge, rowAll}, m.Row),
			`write "first", "last", "merge" or "all"`)},
		{"layout", wrongLayout},
		{"totals", check(m.Totals == "" || m.Totals == keepRows, `write "keep", or leave the line out`)},
		{"hidden", check(m.Hidden == "" || m.Hidden == keepRows || m.Hidden == skipRows, `write "keep" or "skip"`)},
		{"merged", check(m.Merged == "" || m.Merged == fillCells || m.Merged == keepCells, `write "fill" or "keep"`)},
		{"columns", check(duplicateName(m.Columns) == "", "two have the name "+duplicateName(m.Columns))},
		{"command", check(m.Command == nil || len(m.Command) > 0 && m.File == "",
			"write file = \"…\" or command = [\"program\", \"argument\"], not both")},
	} {
		if c.wrong != nil {
			return nil, atLine(text, c.wrong, c.key)
		}
	}

	for variable, entries := range m.Confirm {
		if err := checkConfirmed(entries); err != nil {
			return nil, atLine(text, err, "confirm", variable)
		}
	}
	for variable, texts := range m.Recode {
		for from, to := range texts {
			if _, err := plainText(to); err != nil {
				return nil, atLine(text, fmt.Errorf("%q: %w", from, err), "recode", variable)
			}
		}
	}
	return m, nil
}

func check(right bool, advice string) error {
	if right {
		return nil
	}
	return errors.New(advice)
}

func duplicateName(names []string) string {
	seen := map[string]bool{}
	for _, name := range names {
		if name != "" && seen[name] {
			return name
		}
		seen[name] = true
	}
	return ""
}

// orderOf reads an order such as "dd/mm/yyyy", which is dayFirst. It returns 0 for any other text.
func orderOf(dates string) byte {
	letters := strings.Map(func(r rune) rune {
		if strings.ContainsRune("dmy", r) {
			return r
		}
		return -1
	}, strings.ToLower(dates))
	return map[string]byte{
		"ddmmyyyy": dayFirst, "mmddyyyy": monthFirst, "yyyymmdd": yearFirst, "ddmmyy": dayFirst, "mmddyy": monthFirst,
	}[letters]
}

// orderHasShortYear reports whether an order such as "dd.mm.yy" says that years have two digits.
func orderHasShortYear(dates string) bool { return strings.Count(strings.ToLower(dates), "y") == 2 }

// Path returns the path of the file. It has no meaning for a command.
func (m *Mapping) Path() string {
	if filepath.IsAbs(m.File) {
		return m.File
	}
	return filepath.Join(m.Folder, m.File)
}

// Source names the file or command for people.
func (m *Mapping) Source() string {
	if len(m.Command) > 0 {
		return "command " + m.Command[0]
	}
	if m.listsFolder() {
		return filepath.Base(m.FileRoot())
	}
	return filepath.Base(m.File)
}
