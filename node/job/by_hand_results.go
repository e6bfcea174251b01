package job

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/node/results"
	"consilium/node/results/resultdir"
)

// ownersFile, in a home, says which study has last been started by hand for each place of results. Studies of one name share a place, and
// so do all tasks.
const ownersFile = "by-hand-results.json"

// ClaimResults makes room for the results of a study that is started by hand. It moves those of another study aside, and returns their
// new folder, or "". isBegun is from [ByHand.IsBegun]. The caller holds the home's lock.
func (j *Job) ClaimResults(isBegun bool) (aside string, err error) {
	file := filepath.Join(j.Home, ownersFile)
	owners := map[string]string{}
	if err := durable.ReadJSON(file, &owners); err != nil {
		return "", fmt.Errorf("%s cannot be read: delete it (%w)", file, err)
	}

	place, _ := filepath.Rel(j.Home, j.Folder()) // the folder lies in the home
	hash := j.Study.Hash().String()
	isProposed := resultdir.ReadAbout(j.Folder()).Study != ""
	if owner, isKnown := owners[place]; !isProposed && (owner == hash || !isKnown && isBegun) { // an earlier release has noted no owner
		return "", nil
	}

	if aside, err = j.moveResultsAside(isProposed); err != nil {
		return "", err
	}
	owners[place] = hash
	return aside, durable.WritePrivateJSON(file, owners)
}

// moveResultsAside returns the new folder of whatever is in the place of the job's results, or "" if there is nothing.
func (j *Job) moveResultsAside(isProposed bool) (aside string, err error) {
	name := j.Study.Name + "-earlier"
	if isProposed { // the node looks for its own folders under their numbers
		name = j.Study.Name
	}
	aside = resultdir.Path(j.Home, name, resultdir.FreeNumber(j.Home, name))

	moves := map[string]string{j.Folder(): aside}
	if j.Folder() == j.Home {
		clear(moves)
		for _, file := range []string{results.ModelFile, results.PredictionsFile} {
			moves[filepath.Join(j.Home, file)] = filepath.Join(aside, file)
		}
	}

	moved := ""
	for from, to := range moves {
		if _, err := os.Stat(from); err != nil { // any error but absence recurs when the results are written
			continue
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o700), os.Rename(from, to), durable.SyncDir(filepath.Dir(to))); err != nil {
			return "", fmt.Errorf("move the results of an earlier study aside: %w", err)
		}
		moved = aside
	}
	return moved, nil
}
