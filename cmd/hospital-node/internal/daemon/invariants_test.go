package daemon

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/invitation"
	"consilium/node/record"
	"consilium/node/results/resultdir"
	"consilium/node/service"
	"consilium/node/store/studyfiles"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

func (m *member) hasRoster(code string) error {
	r, err := home.Roster(m.dir)
	require.NoError(m.t, err)
	if own, err := invitation.Code(r.Hash()); own != code {
		return cmp.Or(err, fmt.Errorf("the roster of epoch %d is in force", r.Epoch))
	}
	return nil
}

// lists returns an error unless the node lists a study, and ok accepts that listing.
func (m *member) lists(name string, ok func(*service.Listed) bool) error {
	l, err := m.client.Look(m.t.Context(), name)
	if err == nil && !ok(l) {
		return fmt.Errorf("%s is %s at %s, whose answer is %q: %s", name, l.State, m.name, l.Mine, l.Now)
	}
	return err
}

func (m *member) knows(name string) error {
	return m.lists(name, func(*service.Listed) bool { return true })
}

func (m *member) computes(name string) error {
	return m.lists(name, func(l *service.Listed) bool { return l.Round > 0 })
}

func (m *member) hasResult(name string) error {
	return m.lists(name, func(l *service.Listed) bool {
		return l.State == proposal.Finished && l.Results != "" && l.StoppedAfter == 0
	})
}

// stored returns a study of any epoch from the home's notices, or nil, with the hospital's number in that epoch.
func (m *member) stored(name string) (*proposal.Study, protocol.Party) {
	r, err := home.Roster(m.dir)
	require.NoError(m.t, err)

	for ; r != nil; r = r.Before {
		book, err := noticelog.Read(m.dir, r)
		require.NoError(m.t, err)
		for _, study := range book.Studies() {
			if study.Name == name || study.ID.String() == name {
				return study, protocol.Party(1 + slices.Index(invitation.Names(r), m.name))
			}
		}
	}
	return nil, 0
}

func (m *member) folder(name string) string {
	study, _ := m.stored(name)
	return node.StudyDir(m.dir, study.Hash)
}

// isClean returns an error if a study has left files that its end or its deletion should have erased.
func (m *member) isClean(name string) error {
	study, self := m.stored(name)
	if study == nil {
		return nil
	}

	var erased []studyfiles.Class
	dir := node.StudyDir(m.dir, study.Hash)
	switch {
	case studyfiles.IsDeleted(dir) && m.hasResultsFolder(study):
		return errors.New("the results of a deleted study are left")
	case studyfiles.IsDeleted(dir):
		erased = []studyfiles.Class{studyfiles.Secret, studyfiles.Spent, studyfiles.Working, studyfiles.Result}
	case noticelog.IsOver(study, self):
		erased = []studyfiles.Class{studyfiles.Secret}
	}

	for _, class := range erased {
		if left, err := studyfiles.List(dir, class); len(left) > 0 || err != nil {
			return cmp.Or(err, fmt.Errorf("%v are left", left))
		}
	}
	return nil
}

// hasResultsFolder reports whether a study has a folder of results, or its name has one that belongs to no study.
func (m *member) hasResultsFolder(study *proposal.Study) bool {
	folders := resultdir.Scan(m.dir)
	return folders.Of(study.Name, study.ID.String()).Path != "" || home.Has(m.dir, "results/"+study.Name) && folders.Named(study.Name).Study == ""
}

// checkSameResult compares the final states of a study at the members that have one.
func (f *federation) checkSameResult(members []*member, name string) {
	f.t.Helper()
	holders := map[string][]string{}
	for _, m := range members {
		if m.hasResult(name) != nil {
			continue
		}

		var result struct{ State string }
		text, err := os.ReadFile(filepath.Join(m.folder(name), studyfiles.ResultFile))
		require.NoError(f.t, errors.Join(err, json.Unmarshal(text, &result)))
		holders[result.State] = append(holders[result.State], m.name)
	}

	if len(holders) > 1 || holders[""] != nil {
		f.t.Errorf("the results of %s are empty, or differ between %v", name, slices.Collect(maps.Values(holders)))
	}
}

// checkHomes checks that every record verifies, that nobody holds evidence, and that no file of lines has ever been torn.
func (f *federation) checkHomes() {
	f.t.Helper()
	for _, m := range f.members {
		m.stop()
		m.checkRecord()
		m.checkNothingSetAside()
		m.checkLines(func(string) bool { return false })
	}
}

func (m *member) checkRecord() {
	m.t.Helper()
	if verdict, err := record.Verify(m.dir); err != nil || verdict.FirstBad != 0 {
		m.t.Errorf("the record of %s: %+v, %v", m.name, verdict, err)
	}
	if len(m.files("restored", "last-restore")) > 0 && m.recorded("restored", "") == 0 {
		m.t.Errorf("the record of %s does not mention its restore", m.name)
	}
	if files := m.files("evidence/*"); len(files) > 0 {
		m.t.Errorf("%s has %v", m.name, files)
	}
}

func (m *member) checkNothingSetAside() {
	m.t.Helper()
	if files := m.files("*.damaged-*"); len(files) > 0 {
		m.t.Errorf("%s has %v", m.name, files)
	}
}

// checkLines fails the test if a file of lines has a torn one, unless mayBeTorn excuses that file.
func (m *member) checkLines(mayBeTorn func(file string) bool) {
	m.t.Helper()
	for _, file := range m.files("*.jsonl", "studies/*/*.jsonl") {
		text, err := os.ReadFile(file)
		require.NoError(m.t, err)
		for line := range bytes.Lines(text) {
			if len(bytes.TrimSpace(line)) > 0 && !json.Valid(line) && !mayBeTorn(file) {
				m.t.Errorf("%s has the line %q", file, line)
			}
		}
	}
}

func (m *member) files(patterns ...string) (all []string) {
	for _, pattern := range patterns {
		files, err := durable.Glob(m.dir, pattern)
		require.NoError(m.t, err)
		all = append(all, files...)
	}
	return all
}

// recorded counts the record's events of a kind about a study.
func (m *member) recorded(kind record.Kind, name string) int {
	events, err := record.Read(m.dir)
	require.NoError(m.t, err)
	return len(slices.DeleteFunc(events, func(e record.Event) bool { return e.Kind != kind || e.Study != name }))
}
