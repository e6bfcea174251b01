package service

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strconv"

	"consilium/internal/base/durable"
	"consilium/node/results/resultdir"
	"consilium/node/store/studyfiles"
	"consilium/node/study/proposal"
)

// People may have used the model of a stopped training, so its results are copied before another hospital's model takes their place.
// The copies are in the folders replaced-1, replaced-2 and so on, inside that of the results.

const replacedPrefix = "replaced-"

var replacedName = regexp.MustCompile(`^` + replacedPrefix + `[1-9][0-9]*$`)

// keepReplaced copies the results of an unfinished training, unless an earlier attempt has. It returns the name of the copy and the round
// of its model, or "" if the study has no such results.
func (f *resultFolders) keepReplaced(p *proposal.Study) (name string, round int, err error) {
	f.Lock()
	defer f.Unlock()

	folder, about := partialResultsOf(f.hospital.Home, p)
	if !about.Partial || studyfiles.IsDeleted(f.hospital.StudyDir(p.Hash)) {
		return "", 0, nil
	}
	present, err := os.ReadFile(filepath.Join(folder, resultdir.AboutFile))
	if err != nil {
		return "", 0, err
	}

	// The AboutFile is written last, here and in the results. So a copy without one is incomplete, and a copy with the present one was
	// made before a replacement that has not been completed.
	for number := 1; ; number++ {
		name = replacedPrefix + strconv.Itoa(number)
		kept, err := durable.ReadFile(filepath.Join(folder, name, resultdir.AboutFile))
		switch {
		case err != nil, bytes.Equal(kept, present):
			return name, about.Round, err
		case kept == nil:
			return name, about.Round, copyResults(folder, name)
		}
	}
}

// copyResults copies the results in a folder into a subfolder.
func copyResults(folder, subfolder string) error {
	files, err := resultdir.ListFiles(folder, resultdir.Hospital) // the AboutFile comes last
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(folder, subfolder), 0o700); err != nil {
		return err
	}

	for _, file := range files {
		content, err := os.ReadFile(filepath.Join(folder, file.Name))
		if err != nil {
			return err
		}
		if err := durable.WriteFile(filepath.Join(folder, subfolder, file.Name), content, 0o600); err != nil {
			return err
		}
	}
	return durable.SyncDir(folder)
}

// listReplaced returns the files of the replaced results in a folder, relative to it. It follows no symbolic link.
func listReplaced(folder string) (paths []string, err error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}

	for _, entry := range entries {
		if !entry.IsDir() || !replacedName.MatchString(entry.Name()) {
			continue
		}
		files, err := resultdir.ListFiles(filepath.Join(folder, entry.Name()), resultdir.Hospital)
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			paths = append(paths, filepath.Join(entry.Name(), file.Name))
		}
	}
	return paths, nil
}
