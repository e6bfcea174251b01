package scriptpack

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/account"
	"consilium/internal/base/words"
	"consilium/node/trainer"
)

// Lookups finds the files that a program takes for optional, such as its settings or earlier weights. It runs without them, and so no
// failure tells its author that they were not packed. The methods of a nil Lookups do nothing.
type Lookups struct {
	request Request
	bundle  *trainer.Bundle
	report  string // the file in which _node/lookups.py lists what the program has not found
}

// WatchLookups prepares a trial of a pack. The list is written into scratch.
func (r Request) WatchLookups(b *trainer.Bundle, scratch string) *Lookups {
	return &Lookups{r, b, filepath.Join(scratch, ".lookups")}
}

// Command returns a command whose Python library writes that list. One that does not exist stays as it is, so that the error names it.
func (l *Lookups) Command(command []string) []string {
	if _, err := exec.LookPath(command[0]); l == nil || err != nil {
		return command
	}
	return append([]string{"/usr/bin/env", "CONSILIUM_REPORT_LOOKUPS=" + l.report}, command...)
}

// Warnings names the files that the trial has lacked, and that the author has. A name can be a patient's, so only the author may read it.
func (l *Lookups) Warnings() []string {
	const maxNamed = 5
	if l == nil {
		return nil
	}

	var sought, names []string
	text, _ := os.ReadFile(l.report) // a program without the library writes none
	_ = json.Unmarshal(text, &sought)
	for _, pattern := range sought {
		matches := []string{pattern}
		if strings.Contains(pattern, "*") {
			matches, _ = fs.Glob(os.DirFS(l.request.Dir), pattern) // a malformed one matches nothing
		}
		names = append(names, slices.DeleteFunc(matches, func(name string) bool { return !l.isLeftBehind(name) })...)
	}
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) == 0 {
		return nil
	}

	if more := len(names) - maxNamed; more > 1 {
		names = append(names[:maxNamed], fmt.Sprint(more, " more files"))
	}
	return []string{fmt.Sprintf("The program has looked for %s, and has run without: it gets only its packed files and its hospital's "+
		"data. If it needs such a file, and that file has no patients, pack it with --file.", words.Printable(words.And(names)))}
}

// isLeftBehind reports whether the author has a file of that name, which is neither packed nor a part of the data.
func (l *Lookups) isLeftBehind(name string) bool {
	file := filepath.Join(l.request.Dir, name)
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || strings.HasSuffix(name, initialSuffix) {
		return false
	}

	data := slices.Clone(l.request.Tables)
	if reads := l.bundle.Reads; reads != nil {
		data = append(data, filepath.Join(l.request.Dir, reads.Path))
	}
	isData := func(path string) bool { return account.Within(path, file) && !account.Within(path, l.request.Dir) }
	return !slices.ContainsFunc(data, isData) && !slices.Contains(PackedNames(l.bundle), name)
}

// PackedNames returns the names of the files that travel with a program.
func PackedNames(b *trainer.Bundle) []string {
	names := []string{}
	for _, f := range b.Files {
		names = append(names, f.Name)
	}
	for _, ref := range b.Blobs {
		names = append(names, ref.Name)
	}
	return names
}
