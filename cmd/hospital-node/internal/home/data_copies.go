package home

import (
	"fmt"
	"slices"

	"consilium/node/store/studyfiles"
)

// eraseCopies erases the copies of patients' data that studies have left outside the snapshots that are about to be removed. With All
// that includes the working folders of programs, which it adds to done.
func (r Removal) eraseCopies(done *Removed, studies []*recordedStudy, chosen []*Snapshot) error {
	for _, s := range studies {
		folder := s.folder
		losesTable := slices.ContainsFunc(chosen, func(c *Snapshot) bool { return c.Table == s.table })
		losesTable = losesTable || r.All && s.table != "" // an earlier release may have removed the snapshot, and left the shares
		if folder == "" || !r.All && !losesTable {
			continue
		}

		// The node leaves the secrets of a study that was abandoned, or interrupted by a change of members, since it could be resumed.
		if isAbandoned := !s.proposed && !s.ended; !s.open && (isAbandoned || s.proposed && losesTable) {
			if err := studyfiles.Erase(folder, studyfiles.Secret); err != nil {
				return fmt.Errorf("erase the secrets of %s: %w", s.name, err)
			}
		}

		if r.All { // even if the study never began here, its program may have been tried on the table
			if err := r.eraseWorkingFolder(done, s, folder); err != nil {
				return fmt.Errorf("erase the working folder of %s: %w", s.name, err)
			}
		}
	}
	return nil
}

// eraseWorkingFolder erases the folder and the log of a study's program, unless the study is open.
func (r Removal) eraseWorkingFolder(done *Removed, s *recordedStudy, folder string) error {
	paths, err := studyfiles.List(folder, studyfiles.Working)
	if len(paths) == 0 || err != nil {
		return err
	}
	if s.open { // its program finds its own data, or the removal of its snapshot would have been refused
		r.Printf("The working folder of %s stays, because that study has not ended.\n", s.name)
		return nil
	}

	r.Printf("Erasing the working folder and log of the program of %s, which may contain patients' data. The results stay, but `predict` "+
		"will not find files that the program kept there.\n", s.name)
	if err := studyfiles.Erase(folder, studyfiles.Working); err != nil {
		return err
	}

	spared, err := studyfiles.ListSpared(folder)
	for _, place := range spared {
		r.Printf("%s\n", place)
		paths = slices.DeleteFunc(paths, func(path string) bool { return path == place.Path })
	}
	done.Erased = append(done.Erased, paths...)
	done.Spared = append(done.Spared, spared...)
	return err
}
