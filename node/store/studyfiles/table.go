// Package studyfiles classifies the files in a study's folder by how long they are kept, and erases them. Its callers decide whether a
// study is over. Every erasure can be repeated, so one that a crash has interrupted is simply run again.
package studyfiles

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// Class says when a file is erased.
type Class int

// The classes of files.
const (
	Unknown Class = iota // never: somebody else may have put it there
	Secret               // as soon as the study is over
	Spent                // once the study is over and its results have been written
	Working              // by `data remove --all` and `study delete`: a program may have written patients' data there
	Result               // by `study delete`
	Guard                // never: it protects patients in later studies
)

// Deletable lists the classes that `study delete` erases.
var Deletable = []Class{Secret, Spent, Working, Result}

// ResultFile has the final state of a study or why it was aborted, encoded as it is signed and served.
const ResultFile = "result"

// sharesFolder has the checkpoints of a training on secret shares. Unlike other folders, it is classified file by file.
const sharesFolder = "shares"

// table classifies everything that any release has written into a study's folder. A folder's class covers its content.
var table = map[Class]*regexp.Regexp{
	Secret: anyOf(
		`shares/(last|before|erased|\.last\.\d+)`, // those of a few hospitals together contain everybody's rows
		`round-\d+\.(key|log|head)`,               // key and log together contain this hospital's update
		`round-measurement`,                       // labels and scores of test patients
		`trial`,                                   // where release 0.6.0 ran a program on reordered rows
	),
	Spent: anyOf(
		`round-\d+\.sum`,            // a stopped training's model is rebuilt from these
		`round-\d+\.posts`, `parts`, // only hospitals that are still in a round ask for these
		`(standstill|wait)\.json`, `fetched`,
	),
	Working: anyOf(
		`program`, // `predict` runs the program there again
		`program\.log`,
		`program-files`, `printed\.txt`, `last-run-due`, `split`, // of a script's last run
		`trials-\d+`, // left by a `program check --study` that was killed
	),
	Result: anyOf(
		`result`,        // which members that were offline fetch
		`answers\.json`, // from which the node serves the results
		`data-folder`, `archives(-shown)?`, `changed-originals`, `held`, `scaler-digest`,
		`state`, `known`, `result\.json`, `ended\.json`, `stopped\.json`,
		`(own|own-\d+|fixed)\.safetensors`,
		`(history|here|metric-gaps)\.jsonl`, `(attendance|waits|left-out|remarks)\.json`, `(clipped|out-of-range|local-fit)\.txt`,
	),
	Guard: anyOf(
		`paid`, `in-doubt`, `run`, `step\.json`, // the privacy budget
		`begun`, `roster`, `restarted\.json`, `input`, `recall`, `by-hand\.json`, // against computing the study a second time
		`table`, `table-reader`, `binding-\d+`, // later snapshots are compared with those that studies have used
		overFile, deletedFile, completeFile,
	),
}

func anyOf(patterns ...string) *regexp.Regexp {
	return regexp.MustCompile(`^(` + strings.Join(patterns, "|") + `)$`)
}

// Classify returns the class of a name in a study's folder, such as "state" or "shares/last".
func Classify(name string) Class {
	for class, names := range table {
		if names.MatchString(name) {
			return class
		}
	}
	return Unknown
}

// List returns the paths of the files and folders of a class in a study's folder, which need not exist.
func List(dir string, class Class) (paths []string, err error) {
	for _, folder := range []string{"", sharesFolder + "/"} {
		entries, err := os.ReadDir(filepath.Join(dir, folder))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}

		for _, entry := range entries {
			if name := folder + entry.Name(); name != sharesFolder && Classify(name) == class {
				paths = append(paths, filepath.Join(dir, name))
			}
		}
	}
	return paths, nil
}
