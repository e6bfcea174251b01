package sweep

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/node"
)

// setAsidePrefix, with a number, names a folder of saved runs that no longer match their sweep. It lies beside runsFolder, so the
// relative paths in the runs' manifests stay valid.
const setAsidePrefix = "set-aside-"

// reportFiles lists what [Report.Write] may write.
var reportFiles = []string{
	curve.PageFile, "runs.csv", "rounds.csv", "hospitals.csv", "quality.svg", "accuracy.svg", "duration.svg", "absences.svg",
	"overview.svg", "quality-by-round.svg", "quality-by-time.svg", "accuracy-by-round.svg", "accuracy-by-time.svg",
}

// setAside moves the saved results that this shard would overwrite into a new folder, together with their report. It returns a
// sentence that says so, or "" if there are none.
func (s *Sweep) setAside(jobs []job, results []*result) (note string, err error) {
	var files, causes []string
	runs := 0
	for _, i := range s.due(results) {
		encoded, err := durable.ReadFile(s.file(jobs[i], ".json"))
		if err != nil {
			return "", err
		}
		if encoded == nil {
			continue
		}

		files = append(files, s.file(jobs[i], ""), s.file(jobs[i], ".toml"), s.file(jobs[i], ".json"))
		if !jobs[i].baselines {
			runs++
			causes = words.Add(causes, whyUnusable(encoded))
		}
	}
	if files == nil {
		return "", nil
	}

	folder, err := s.newSetAsideFolder()
	if err != nil {
		return "", err
	}
	for _, name := range reportFiles {
		files = append(files, filepath.Join(s.Dir, name))
	}
	for _, file := range files {
		if err := os.Rename(file, filepath.Join(folder, filepath.Base(file))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
	}

	if runs == 0 {
		return "", nil
	}
	return fmt.Sprintf("%s could not be reused, because %s. The old results were set aside in %s.", words.Count(runs, "saved run"),
		words.And(causes), folder), nil
}

// whyUnusable explains why a saved result does not match its job.
func whyUnusable(encoded []byte) string {
	var r result
	switch err := json.Unmarshal(encoded, &r); {
	case err != nil || r.Run == nil:
		return "a file is damaged"
	case r.Run.Release != node.Version:
		return fmt.Sprintf("the release has changed from %s to %s", words.Printable(cmp.Or(r.Run.Release, "0.6.0")), node.Version)
	}
	return "the settings, the data or the program's files have changed"
}

func (s *Sweep) newSetAsideFolder() (string, error) {
	for number := 1; ; number++ {
		folder := filepath.Join(s.Dir, fmt.Sprint(setAsidePrefix, number))
		if err := os.Mkdir(folder, 0o755); !errors.Is(err, fs.ErrExist) {
			return folder, err
		}
	}
}

// IsOutput reports whether a path holds results of a sweep, a demo or a testnet, which do not count as inputs of a program even if they
// lie in its folder.
func IsOutput(path string) bool {
	name := filepath.Base(path)
	if filepath.Ext(name) == ".json" && isSavedReport(path) {
		return true
	}

	has := func(name string) bool {
		_, err := os.Stat(filepath.Join(path, name))
		return err == nil
	}
	return slices.Contains(reportFiles, name) || strings.HasPrefix(name, setAsidePrefix) ||
		strings.Contains(name, "-seed-") && filepath.Base(filepath.Dir(path)) == runsFolder ||
		has("homes") && has("report.json")
}

// isSavedReport reports whether a file has the output of a sweep with --json.
func isSavedReport(file string) bool {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return false
	}
	text, _ := os.ReadFile(file)
	return bytes.Contains(text, []byte(`"without_quorum"`)) && bytes.Contains(text, []byte(`"reused"`))
}
