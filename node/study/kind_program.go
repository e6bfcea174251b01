package study

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/model"
	"consilium/model/table"
	"consilium/node/study/blob"
	"consilium/node/trainer"
	"consilium/protocol"
)

// external holds what a study needs whose model a program of the hospitals trains.
type external struct {
	bundle     *trainer.Bundle
	dictionary *table.Dictionary // nil: the program gets no table
	start      *blob.Ref         // see StartModel
	hash       protocol.Hash     // of the bundle, the dictionary and the first model
}

// findExternal reads and checks the study's program, its dictionary and its first model. Errors begin with the line.
func (s *Study) findExternal(text []byte, read func(name string) ([]byte, error)) error {
	at := func(err error, key ...string) error {
		return fmt.Errorf("line %d: %w", max(1, strict.Line(string(text), key...)), err)
	}
	if s.Analysis != nil {
		return at(errors.New("a study can ask questions or train a program, but not both: make two studies"), "analysis")
	}

	// Of a task's keys, a program takes rounds, seed and, with a table, test_fraction. Clear those in a copy, and refuse any other.
	others := *s
	others.Rounds = 0
	others.Seed = 0
	if s.Dictionary != "" {
		others.TestFraction = nil
	} else if s.TestFraction != nil {
		return at(errors.New("test_fraction applies only to a program that reads the hospitals' tables: name a dictionary in the study, "+
			"or leave test_fraction out"), "test_fraction")
	}
	if key := others.trainingOnlyKey(); key == "rate" || key == "local_steps" || key == "decay" {
		return at(fmt.Errorf("%s of a program belongs in the section [program]", key), key)
	} else if key != "" {
		return at(fmt.Errorf("%s applies to the model of a task, but this study trains a program, whose settings belong in "+
			"[program.settings]", key), key)
	}

	if s.External.Validate && s.Privacy != nil {
		return at(errors.New("validate reports exact figures, so it cannot be combined with differential privacy: leave "+
			"out [privacy]"), "program", "validate")
	}
	if s.External.Validate && s.TestFraction != nil && *s.TestFraction == 0 {
		return at(errors.New("test_fraction = 0 leaves nobody to validate on: leave it out to evaluate all patients"), "test_fraction")
	}
	if s.Scheme == SchemeShares {
		return at(fmt.Errorf("scheme %s trains on shared rows; a program's updates are summed with shamir, masked or paillier",
			SchemeShares), "scheme")
	}
	if !folderName.MatchString(s.Name) || len(s.Name) > 100 {
		return at(fmt.Errorf("name %q: it becomes a folder name, so it may contain only letters, digits, spaces, - and _", s.Name), "name")
	}

	file := s.External.File
	if filepath.Ext(file) != ".toml" || file != filepath.Base(file) {
		return at(fmt.Errorf("file %q: expected a .toml file beside the study; `hospital-node program "+
			"check` writes it", file), "program", "file")
	}
	data, err := read(file)
	if err != nil {
		return at(fmt.Errorf("the program: %w", err), "program", "file")
	}
	data = bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n"))
	found := &external{}
	if found.bundle, err = trainer.ParseBundle(data); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	if err := checkNames(found.bundle); err != nil && !s.file.stored { // a study that was accepted earlier must still open
		return fmt.Errorf("%s: %w", file, err)
	}

	var dictionary protocol.Hash
	switch {
	case s.Dictionary != "":
		if found.dictionary, dictionary, err = s.readDictionary(text, read); err != nil {
			return err
		}
	case s.Population != "" || len(s.External.Variables) > 0:
		return at(errors.New("population and variables refer to a table: name its dictionary, too"), "program")
	}
	for _, name := range s.External.Variables {
		if found.dictionary.Find(name) == nil {
			return at(fmt.Errorf("%s has no variable %q", s.Dictionary, name), "program", "variables")
		}
	}
	if d := found.dictionary; d != nil && len(s.External.Variables) == 0 {
		if i := slices.IndexFunc(d.Variables, func(v table.Variable) bool { return v.Text }); i >= 0 {
			return at(fmt.Errorf("%s is free text, which a program reads only if the study says so: list the variables that it gets, "+
				"as in variables = [%[1]q]", d.Variables[i].Name), "program")
		}
	}

	// The study's hash covers the program, the dictionary and the model from which it starts.
	bundle := sha256.Sum256(data)
	found.hash = sha256.Sum256(slices.Concat(bundle[:], dictionary[:]))
	if found.start, err = s.findStart(read); err != nil {
		return at(err, "start")
	}
	if found.start != nil {
		found.hash = sha256.Sum256(append(found.hash[:], found.start.SHA256...))
	}
	s.external = found

	// A plan for one party checks the settings before the federation is known.
	plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 1})
	if err != nil {
		return err
	}
	if err := plan.CheckPooled(); err != nil {
		return at(err, "program", "file")
	}
	if f := s.TestFraction; s.Privacy == nil && f != nil && *f != 0 && *f != DefaultTestFraction && (len(plan.Pooled) > 0 || hasScaler(plan)) {
		return at(fmt.Errorf("test_fraction must be %v or 0 for a program that calls consilium.pooled or StandardScaler. These reveal exact "+
			"means over the training patients, so two studies with slightly different fractions could reveal one patient's values; "+
			"leave out test_fraction", DefaultTestFraction), "test_fraction")
	}

	// The plan has resolved the key norm into a number, and has calibrated the noise, whose charge does not depend on the federation.
	s.External.Norm = plan.Norm
	if m := plan.Mechanism(); m != nil {
		s.sampled = &m.Charge
	}
	return nil
}

// checkNames refuses a program whose metrics, which other hospitals show to people, are not printable.
func checkNames(b *trainer.Bundle) error {
	for _, name := range b.Metrics {
		if words.Printable(name) != name {
			return fmt.Errorf("the metric %+q: use printable characters only", name)
		}
	}
	return nil
}

// ExternalPlan returns what the programs of all hospitals train together.
func (s *Study) ExternalPlan(t protocol.Thresholds) (*trainer.Plan, error) {
	rule, err := s.selectionRule()
	if err != nil {
		return nil, err
	}
	private, err := s.dpsgdSettings(t)
	if err != nil {
		return nil, err
	}
	plan, err := trainer.NewPlan(trainer.Plan{
		Privacy:     private,
		Rule:        rule,
		Settings:    *s.External,
		Bundle:      s.external.bundle,
		Study:       s.Name,
		Parties:     t.Parties,
		Helpers:     min(len(s.Helpers), t.Parties-1), // one party stands for a federation that is not known
		Rounds:      s.Rounds,
		Seed:        s.Seed,
		Smallest:    model.SmallestGroup,
		SmallestSet: s.smallestSet(t),
	})
	if err != nil {
		return nil, err
	}

	plan.NameClasses(s.external.dictionary)
	return plan, nil
}

// ExternalVariables returns the names of the variables that the program gets. It returns nil if the program gets no table.
func (s *Study) ExternalVariables() []string {
	names := s.External.Variables
	if s.external.dictionary != nil && len(names) == 0 {
		for _, v := range s.external.dictionary.Variables {
			names = append(names, v.Name)
		}
	}
	return names
}

// ExternalFiles returns the names of the program's files, and the command that starts it.
func (s *Study) ExternalFiles() (run string, files []string) {
	for _, f := range s.external.bundle.Files {
		files = append(files, f.Name)
	}
	return strings.Join(s.external.bundle.Run, " "), files
}

// Blobs returns the binary files that travel with the study, in a new slice.
func (s *Study) Blobs() []blob.Ref {
	if s.external == nil {
		return nil
	}
	all := slices.Clone(s.external.bundle.Blobs)
	if b := s.external.bundle; b.Initial != nil && (s.Start == "" || b.Fixed != "") { // start replaces the shared tensors only
		all = append(all, *b.Initial)
	}
	if start := s.external.start; start != nil {
		all = append(all, *start)
	}
	return all
}
