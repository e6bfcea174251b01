package packcheck

import (
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/trainer"
)

// Content says what a packed file contains. A larger value is more serious.
type Content int

const (
	nothing     Content = iota
	AnyTable            // a table, where the patients are unknown
	SameColumns         // a table with columns of the patients' table, but other rows
	Image               // a file that the patients' table names
	Rows                // the patients' table, or some of its rows
)

var predicates = map[Content]string{
	AnyTable:    "contains a table",
	SameColumns: "contains a table with columns of the patients' table",
	Image:       "contains a patient's image or other file",
	Rows:        "contains rows of the patients' table",
}

// Finding names a file of the pack, and quotes nothing of it.
type Finding struct {
	File    string
	Content Content
}

func (f Finding) String() string { return f.File + " " + predicates[f.Content] }

// Findings is the result of a search, with at most one entry for each file.
type Findings []Finding

// maxNamed limits the files in a refusal, since a folder of images has hundreds.
const maxNamed = 5

// Err returns the reason to refuse the pack, or nil if no patient was found in it.
func (all Findings) Err() error {
	var reasons []string
	for _, f := range all {
		if f.Content >= Image {
			reasons = append(reasons, f.String())
		}
	}
	if len(reasons) == 0 {
		return nil
	}

	if more := len(reasons) - maxNamed; more > 0 {
		reasons = append(reasons[:maxNamed], "there are patients in "+words.Count(more, "more file", "more files"))
	}
	return fmt.Errorf("a proposal sends the program's files to every member, but %s. Pack the program again, and name only files "+
		"without patients, in its command and with --file. The program gets each hospital's rows from consilium.table()", words.And(reasons))
}

// Warnings describes all findings. It includes those of [Findings.Err], for a rehearsal, which sends nothing and goes on.
func (all Findings) Warnings() (warnings []string) {
	if err := all.Err(); err != nil {
		warnings = append(warnings, fmt.Sprintf("A hospital's node refuses to propose this program: %v.", err))
	}
	for _, f := range all {
		if f.Content < Image {
			warnings = append(warnings, fmt.Sprintf("The packed file %s. A proposal sends it to every member, so make sure that it "+
				"describes no real patient.", f))
		}
	}
	return warnings
}

// List returns a paragraph with the name and size of each file in a pack.
func List(b *trainer.Bundle) string {
	if len(b.Files)+len(b.Blobs) == 0 {
		return "No file is packed, so the program must be installed at every hospital.\n"
	}

	var text strings.Builder
	text.WriteString("Packed files, which a proposal sends to every member:\n")
	for _, f := range b.Files {
		fmt.Fprintf(&text, "  %s (%s)\n", f.Name, words.Bytes(int64(len(f.Text))))
	}
	for _, ref := range b.Blobs {
		fmt.Fprintf(&text, "  %s (%s)\n", ref.Name, words.Bytes(ref.Size))
	}
	return text.String()
}
