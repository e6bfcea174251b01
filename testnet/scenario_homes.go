package testnet

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/results"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/paillier"
	"consilium/testnet/cohort"
	"consilium/testnet/rig"
)

// folder has the files of a testnet's hospitals: a home each, beside the roster and the study. In mode process these are all
// files that `hospital-node run` needs. In other modes they are those of a node.
type folder struct {
	dir     string
	members []rig.Member
	homes   []string
	roster  *roster.Roster
	public  []string // the names of the roster and of the study's files
}

func (f *folder) rosterFile() string { return filepath.Join(f.dir, "roster.toml") }
func (f *folder) studyFile() string  { return filepath.Join(f.dir, "study.toml") }

// scratch returns a private temporary folder, which lasts until the scenario is closed. Patients' rows go nowhere else.
func (s *scenario) scratch() (string, error) {
	dir, remove, err := durable.ScratchDir("consilium-testnet-*")
	if err == nil {
		s.cleanUps = append(s.cleanUps, remove)
	}
	return dir, err
}

// makeHomes gives the scenario its homes.
func (s *scenario) makeHomes() error {
	dir, err := s.scratch()
	if err == nil {
		s.homes, err = s.writeHomes(dir)
	}
	if err != nil {
		return fmt.Errorf("make the hospitals' homes: %w", err)
	}
	return nil
}

// keep copies into dir what all members know: the roster, the study with its files, a task's model, and the evidence against liars.
// The rest of a home has patients' rows, or the secrets from which their noise follows. It does nothing if dir is empty.
func (f *folder) keep(dir string) error {
	if dir == "" {
		return nil
	}

	names := f.public
	for _, pattern := range []string{"*/" + results.ModelFile, "*/" + store.EvidenceDir + "/*"} {
		found, _ := fs.Glob(os.DirFS(f.dir), pattern) // it is well formed
		names = slices.Concat(names, found)
	}

	for _, name := range names {
		content, err := os.ReadFile(filepath.Join(f.dir, name))
		if err == nil {
			err = os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700)
		}
		if err == nil {
			err = durable.WriteFile(filepath.Join(dir, name), content, 0o600)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// writeHomes makes the homes with their keys, and the roster that all of them sign.
func (s *scenario) writeHomes(dir string) (*folder, error) {
	f := &folder{dir: dir}
	settings, err := s.homeSettings(dir)
	if err != nil {
		return nil, err
	}
	if f.members, err = rig.MakeHomes(dir, settings); err != nil {
		return nil, err
	}
	s.identities = nil
	for _, m := range f.members {
		s.identities = append(s.identities, m.ID)
		f.homes = append(f.homes, m.Home)
		if s.liftsRules {
			if err := rig.LiftRules(m.Home); err != nil {
				return nil, err
			}
		}
	}

	var key *paillier.ThresholdKey
	if s.key != nil {
		key = s.key.Public
		err = s.key.WriteShares(f.homes)
	}
	if err == nil {
		f.roster, err = rig.SignedRoster("testnet", f.members, s.t, key)
	}
	if err != nil {
		return nil, err
	}

	text, err := f.roster.Encode()
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{f.rosterFile(): text, f.studyFile(): s.studyText}
	for name, content := range s.studyFiles {
		files[filepath.Join(dir, name)] = content
	}
	for name, content := range files {
		f.public = append(f.public, filepath.Base(name))
		if err := durable.WriteFile(name, content, 0o600); err != nil {
			return nil, err
		}
	}
	return f, s.provideScript(f)
}

// homeSettings returns the settings of every home. If nodes run in this process, addresses are found at run time, and rows are in
// memory.
func (s *scenario) homeSettings(dir string) ([]node.Settings, error) {
	settings := make([]node.Settings, len(s.hospitals))
	for i, name := range s.names() {
		settings[i] = node.Settings{Name: name, Listen: []string{rig.Loopback}}
	}
	if s.mode != Process {
		return settings, nil
	}

	tables, err := s.tableFiles(dir)
	if err != nil {
		return nil, err
	}

	free, err := rig.FreePorts(len(settings))
	if err != nil {
		return nil, err
	}
	for i := range settings {
		address := fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", free[i])
		settings[i].Listen = []string{address}
		settings[i].Addresses = []string{address}
		settings[i].Data = tables[i]
	}
	for i, command := range s.programCommands {
		settings[i].Program = command
	}
	return settings, nil
}

// tableFiles returns the table of each node in a separate process, and writes into dir those that exist only in memory. The name is
// empty for a node that needs none.
func (s *scenario) tableFiles(dir string) ([]string, error) {
	var err error
	switch {
	case s.files != nil:
	case s.cohort == nil:
		return cohort.TaskFiles(s.study, s.names(), s.folder, dir)
	case s.cohort.Tables == nil: // the homes import their tables, or a program finds its data
		s.files = make([]string, len(s.hospitals))
	default:
		s.files, err = s.cohort.WriteTables(dir)
	}
	return s.files, err
}
