package resultdir

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
)

// This file lists the files of a study's results, each with its audience. The page offers the listed files to the hospital's own
// people, and an export takes those for readers. A file that is not listed leaves by neither.

// Audience says who may get a file. Each includes those before it.
type Audience int

// The audiences of files. Members that take no part in a study get none of its files.
const (
	Hospital     Audience = iota // the file describes this hospital's own patients
	Participants                 // it has exact totals, to which the disclosure rules for readers have not been applied
	Readers
)

// File is a file in the folder of a study's results.
type File struct {
	Name     string
	Audience Audience
	Title    string // on the page, which does not list a file without one
	What     string

	// Redact, if set, turns the content into what readers get.
	Redact func([]byte) ([]byte, error)

	numbered bool // the name may have the number of a question, as curve-3.csv does
	position int  // in files
	question int
}

// files is in the order in which the page lists them.
var files = []File{
	{Name: "index.html", Audience: Readers, Title: "Results as one page", What: "To send or print"},
	{Name: "answer.csv", numbered: true, Audience: Readers, Title: "Table", What: "CSV, all digits"},
	{Name: "model.json", numbered: true, Audience: Readers, Title: "Model", What: "To use with new patients"},
	{Name: "effects.csv", numbered: true, Audience: Readers, Title: "Effects of the inputs", What: "CSV, the values of the plots"},
	{Name: "results.json", Audience: Participants, Title: "Full results", What: "Hides no count below 5"},
	{Name: "errors.txt", Audience: Participants, Title: "Errors", What: "Files that could not be made"},
	{Name: "predictions.json", Audience: Hospital, Title: "Predictions", What: "One for each of your test patients"},
	{Name: "out-of-range.txt", Audience: Hospital, Title: "Values out of range", What: "How many of yours the study could not use"},
	{Name: "local-fit.txt", Audience: Hospital, Title: "Fit of the model here", What: "Where your patients differ from it"},
	{Name: "validation.txt", Audience: Hospital, Title: "Validation here", What: "The model's figures on your patients"},

	{Name: "model.safetensors", numbered: true, Audience: Readers, Title: "Model", What: "The result, as safetensors"},
	{Name: "other.safetensors", numbered: true, Audience: Readers, Title: "Other model", What: "A second choice, after a dropout"},
	{Name: "other.json", numbered: true, Audience: Readers, Title: "Other model", What: "To use with new patients"},
	{Name: "last.safetensors", numbered: true, Audience: Readers, Title: "Last model", What: "Of the last round, which was not the best"},
	{Name: "own.safetensors", Audience: Hospital, Title: "Your own layers", What: "They never left your hospital"},
	{Name: "other-own.safetensors", Audience: Hospital, Title: "Your own layers, other", What: "They belong to the other model"},
	{Name: "last-own.safetensors", Audience: Hospital, Title: "Your own layers, last", What: "They belong to the last model"},
	{Name: "curve.csv", numbered: true, Audience: Readers, Title: "Figures by round", What: "CSV, all hospitals"},
	{Name: "here.csv", numbered: true, Audience: Hospital, Title: "Your figures by round", What: "CSV, your examples only"},
	{Name: "report.html", Audience: Hospital, Title: "Training as one page", What: "With your hospital's own figures"},
	{Name: "training.json", Audience: Hospital, Title: "Training, for programs", What: "JSON, with your hospital's own figures"},
	{Name: "program.toml", Audience: Readers, Title: "Program", What: "As all hospitals approved it"},
	{Name: "trained.json", Audience: Readers, Title: "Settings of the program", What: "Needed to predict"},

	{Name: "study.json", Audience: Readers, Redact: withoutReason},
}

var numberedName = regexp.MustCompile(`^([a-z]+)-([0-9]{1,6})(\.[a-z]+)$`)

// FindFile returns the listed file of a name.
func FindFile(name string) (f File, listed bool) {
	plain := name
	number := ""
	if parts := numberedName.FindStringSubmatch(name); parts != nil {
		plain = parts[1] + parts[3]
		number = parts[2]
	}
	at := slices.IndexFunc(files, func(f File) bool { return f.Name == plain && (f.numbered || number == "") })
	if at < 0 {
		return File{}, false
	}

	f = files[at]
	f.Name = name
	f.position = at
	if number != "" {
		f.Title += " " + number
		f.question, _ = strconv.Atoi(number) // the pattern admits only digits
	}
	return f, true
}

// ListFiles returns the listed files in a folder that an audience may get. It skips symbolic links, and a missing folder has no files.
func ListFiles(folder string, to Audience) (found []File, err error) {
	entries, err := os.ReadDir(folder)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	for _, entry := range entries {
		if f, listed := FindFile(entry.Name()); listed && f.Audience >= to && entry.Type().IsRegular() {
			found = append(found, f)
		}
	}
	slices.SortFunc(found, func(a, b File) int { return cmp.Or(a.position-b.position, a.question-b.question) })
	return found, nil
}

// withoutReason removes from study.json why a study was aborted, which may quote its sums.
func withoutReason(content []byte) ([]byte, error) {
	var about map[string]json.RawMessage
	if err := json.Unmarshal(content, &about); err != nil {
		return nil, err
	}
	delete(about, "why")
	return json.MarshalIndent(about, "", "  ")
}
