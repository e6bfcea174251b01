package main

import (
	"fmt"
	"path/filepath"
	"slices"

	"consilium/internal/core/books"
	"consilium/internal/core/studyfiles"
	"consilium/node"
	"consilium/node/roster"
	"consilium/protocol"
)

// eraseCopies erases the copies of patients' data that studies have left outside the snapshots that are about to be removed. With --all
// that includes the working folders of programs, whose paths it returns.
func eraseCopies(a *app, f *dataRemoveFlags, studies []*recordedStudy, chosen []*listedSnapshot) (erased []string, err error) {
	folders, err := studyFolders(f.home, studies)
	if err != nil {
		return nil, err
	}

	for _, s := range studies {
		dir := folders[s.hash]
		losesTable := slices.ContainsFunc(chosen, func(c *listedSnapshot) bool { return c.Table == s.table })
		losesTable = losesTable || f.all && s.table != "" // an earlier release may have removed the snapshot, and left the shares
		if dir == "" || !f.all && !losesTable {
			continue
		}

		// The node leaves the secrets of a study that was abandoned, or interrupted by a change of members, since it could be resumed.
		if isAbandoned := !s.proposed && !s.ended; !s.open && (isAbandoned || s.proposed && losesTable) {
			if err := studyfiles.Erase(dir, studyfiles.Secret); err != nil {
				return erased, fmt.Errorf("erase the secrets of %s: %w", s.name, err)
			}
		}

		if f.all { // even if the study never began here, its program may have been tried on the table
			paths, err := eraseWorkingFolder(a, s, dir)
			if err != nil {
				return erased, fmt.Errorf("erase the working folder of %s: %w", s.name, err)
			}
			erased = append(erased, paths...)
		}
	}
	return erased, nil
}

// eraseWorkingFolder erases the folder and the log of a study's program, unless the study is open, and returns their paths.
func eraseWorkingFolder(a *app, s *recordedStudy, dir string) ([]string, error) {
	paths, err := studyfiles.List(dir, studyfiles.Working)
	if len(paths) == 0 || err != nil {
		return nil, err
	}
	if s.open { // its program finds its own data, or the removal of its snapshot would have been refused
		a.printf("The working folder of %s stays, because that study has not ended.\n", s.name)
		return nil, nil
	}

	a.printf("Erasing the working folder and log of the program of %s, which may contain patients' data. The results stay, but `predict` "+
		"will not find files that the program kept there.\n", s.name)
	return paths, studyfiles.Erase(dir, studyfiles.Working)
}

// studyFolders returns the folders of the studies, by their hashes in the record. The record knows a proposed
// study by the ID of its proposal, and only the notices lead from that to its folder.
func studyFolders(home string, studies []*recordedStudy) (map[string]string, error) {
	folders := map[string]string{}
	for _, s := range studies {
		var hash protocol.Hash
		if s.began && !s.proposed && hash.UnmarshalText([]byte(s.hash)) == nil {
			folders[s.hash] = node.StudyDir(home, hash)
		}
	}

	file := filepath.Join(home, node.RosterFile)
	if !exists(file) {
		return folders, nil
	}
	members, err := roster.Read(file)
	if err != nil {
		return nil, err
	}

	for ; members != nil; members = members.Settled().Before {
		book, err := books.Read(home, members)
		if err != nil {
			return nil, err
		}
		for _, p := range book.Studies() {
			folders[p.ID.String()] = node.StudyDir(home, p.Hash)
		}
	}
	return folders, nil
}
