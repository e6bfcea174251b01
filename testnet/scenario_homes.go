package testnet

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/internal/base/workdir"
	"consilium/node"
	"consilium/node/results"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/paillier"
	"consilium/protocol"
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
	dir, remove, err := durable.ScratchDir(workdir.TempPrefix + "homes-*") // no program gets a copy, even if it runs in TMPDIR
	if err == nil {
		s.cleanUps = append(s.cleanUps, remove)
	}
	return dir, err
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

// makeHomes gives each hospital a home with its keys and its policy.
func (s *scenario) makeHomes() error {
	dir, err := s.scratch()
	if err != nil {
		return err
	}
	settings, err := s.homeSettings()
	if err != nil {
		return err
	}

	f := &folder{dir: dir}
	if f.members, err = rig.MakeHomes(dir, settings); err != nil {
		return fmt.Errorf("make the hospitals' homes: %w", err)
	}
	s.homes = f
	for _, m := range f.members {
		f.homes = append(f.homes, m.Home)
		if s.mode != Sim { // whose noise follows from its seed
			s.identities = append(s.identities, m.ID)
		}

		// A seed repeats the test patients. The private method has none, and draws the noise of its nominations from the same secret.
		if s.mode == Sim || s.study == nil || !s.study.Asks() || !s.study.Questions().IsAdaptive() {
			err = errors.Join(err, rig.SeedDraws(m, s.seed))
		}
		if s.liftsRules {
			err = errors.Join(err, rig.LiftRules(m.Home))
		}
	}
	return err
}

// homeSettings returns the settings of every home. If nodes run in this process, addresses are found at run time.
func (s *scenario) homeSettings() ([]node.Settings, error) {
	settings := make([]node.Settings, len(s.hospitals))
	for i, name := range s.names() {
		settings[i] = node.Settings{Name: name, Listen: []string{rig.Loopback}, Data: s.fileOf(protocol.Party(i + 1))}
	}
	for i, command := range s.programCommands {
		settings[i].Program = command
	}
	if s.mode != Process {
		return settings, nil
	}

	free, err := rig.FreePorts(len(settings))
	for i, port := range free {
		settings[i].Listen = []string{fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", port)}
		settings[i].Addresses = settings[i].Listen
	}
	return settings, err
}

// fileOf returns the file with a hospital's rows of a task, or "" if it generates them, or has imported a table.
func (s *scenario) fileOf(p protocol.Party) string {
	if s.files == nil {
		return ""
	}
	return s.files[p-1]
}

// found signs the roster, and writes it and the study beside the homes.
func (s *scenario) found() (err error) {
	f := s.homes
	var key *paillier.ThresholdKey
	if s.key != nil {
		key = s.key.Public
		err = s.key.WriteShares(f.homes)
	}
	if err == nil {
		f.roster, err = rig.SignedRoster("testnet", f.members, s.t, key)
	}
	if err != nil {
		return err
	}

	text, err := f.roster.Encode()
	if err != nil {
		return err
	}
	files := map[string][]byte{f.rosterFile(): text, f.studyFile(): s.studyText}
	for name, content := range s.studyFiles {
		files[filepath.Join(f.dir, name)] = content
	}
	for name, content := range files {
		f.public = append(f.public, filepath.Base(name))
		if err := durable.WriteFile(name, content, 0o600); err != nil {
			return err
		}
	}
	return nil
}
