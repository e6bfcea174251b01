package node

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/durable"
)

// ownedFiles names files that this program replaces atomically in some folders of a home. Both are patterns of path.Match.
type ownedFiles struct {
	folders string
	targets []string
	shared  bool // commands write them without the home's lock
}

// owned lists where a crash may leave temporary files. People keep files of their own in the home and among the results, so those
// folders list their targets. The folder of a training program, studies/*/program, is the program's.
var owned = []ownedFiles{
	{folders: "studies/*", targets: []string{"*"}},
	{folders: "evidence", targets: []string{"*.evidence"}},
	{folders: "tables", targets: []string{"cuts.json"}, shared: true},
	{folders: "tables/*", targets: []string{"*"}, shared: true},
	{folders: "cohorts", targets: []string{"*"}, shared: true},
	{folders: "documents", targets: []string{"*.pdf"}},
	{folders: "addresses", targets: []string{"*.json"}, shared: true},
	{folders: "results/*", targets: resultFiles},
	{folders: "results/*/replaced-*", targets: resultFiles},
	{folders: ".", targets: []string{
		"identity.key", "paillier.share", "patients.key", "patients.used", "keygen.checkpoint", "keygen.json", "keygen-progress.json",
		statusFile, "shown.json", "drafts.json", "notices-*.jsonl*", "restored", "successor-of-*", versionsFile, "series-*.txt",
		"last-restore",
	}},
	{folders: ".", shared: true, targets: []string{
		SettingsFile, RosterFile, "roster-*.toml", "joining.json", "keygen-request.json", "page.json", "backups.json", "doctor.tmp",
	}},
}

var resultFiles = []string{
	"*.safetensors", "model*.json", "other-*.json", "results.json", "predictions.json", "study.json", "training*.json", "trained.json",
	"program.toml", "curve*.csv", "here*.csv", "answer*.csv", "*.svg", "index.html", "report*.html", "errors.txt",
}

// maxWriteTime is the age from which a temporary file is taken to belong to no running command.
const maxWriteTime = time.Minute

// removeLeftovers removes the temporary files that crashes have left in a home, whose lock the caller holds. They may have a sum of
// gradients, a whole state or the key of a round, which must not outlive their study.
func removeLeftovers(home string) error {
	var errs []error
	for _, o := range owned {
		// Package durable gives its temporary files hidden names.
		names, err := fs.Glob(os.DirFS(home), path.Join(o.folders, ".*"))
		errs = append(errs, err)
		for _, name := range names {
			errs = append(errs, o.removeIfLeftover(filepath.Join(home, name)))
		}
	}

	// Package store spools large parts into temporary files with names of its own, which removeIfLeftover would not recognise.
	spooled, err := fs.Glob(os.DirFS(home), "studies/*/parts/.part-*")
	for _, name := range spooled {
		errs = append(errs, os.Remove(filepath.Join(home, name)))
	}
	return errors.Join(append(errs, err)...)
}

// removeIfLeftover removes a file if it is the temporary file of one of o's targets, and no running command may still be writing it.
// Keys and shares are overwritten first.
func (o ownedFiles) removeIfLeftover(name string) error {
	target, isTemporary := durable.TargetOf(filepath.Base(name))
	matches := func(pattern string) bool {
		matched, _ := path.Match(pattern, target) // the patterns are well-formed
		return matched
	}
	if !isTemporary || !slices.ContainsFunc(o.targets, matches) {
		return nil
	}

	switch info, err := os.Lstat(name); {
	case errors.Is(err, fs.ErrNotExist): // a command has just renamed it
		return nil
	case err != nil:
		return err
	case !info.Mode().IsRegular(), o.shared && time.Since(info.ModTime()).Abs() < maxWriteTime:
		return nil
	case strings.HasSuffix(target, ".key") || strings.HasSuffix(target, ".share"):
		return durable.Erase(name)
	}
	return os.Remove(name)
}
