package standing

import (
	"cmp"
	"errors"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"consilium/node"
	"consilium/node/study"
	"consilium/node/trainer/reads"
	"consilium/protocol"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
)

// allowPrograms lets the hospitals of a testnet run the program of the study to propose. They all belong to the person who names
// the study. A hospital whose config.toml has an interpreter keeps it, unless the person names another one.
func (f Playground) allowPrograms(federation *Federation) error {
	if f.Study == "" {
		return nil
	}
	s, err := study.Read(f.Study)
	if err != nil {
		return &input.Error{Cause: err}
	}
	if s.Kind() != study.Program {
		return nil
	}
	plan, err := s.ExternalPlan(protocol.Thresholds{Parties: len(federation.members)})
	if err != nil {
		return &input.Error{Cause: err}
	}

	for _, m := range federation.members {
		settings, err := node.ReadSettings(m.Home)
		if err != nil {
			return err
		}
		interpreter := cmp.Or(f.Interpreter, settings.Program, findInterpreter(plan.CheckedWith, plan.Run))
		if interpreter == "" {
			return &input.Error{Cause: errors.New(
				"the interpreter of the study's program is not known: name it, as in --interpreter python3")}
		}
		if interpreter != settings.Program {
			settings.Program = interpreter
			if err := settings.Write(m.Home); err != nil {
				return err
			}
		}
	}
	return nil
}

// findInterpreter returns the interpreter with which a program was checked, if this machine has it. Otherwise it guesses one from
// the program's arguments, or returns "".
func findInterpreter(checkedWith string, run []string) string {
	if _, err := exec.LookPath(checkedWith); err == nil {
		return checkedWith
	}

	has := func(extension string) bool {
		return slices.ContainsFunc(run, func(word string) bool { return strings.EqualFold(filepath.Ext(word), extension) })
	}
	switch {
	case has(".py") || slices.Contains(run, "-m"):
		return "python3"
	case has(".r"):
		return "Rscript"
	}
	return ""
}

// tableNames returns the names of the hospitals that Tables stand for.
func (f Playground) tableNames() []string {
	names, err := cohort.FolderNames(f.Tables)
	if err != nil {
		for _, t := range Tables(f.Tables, f.Encoding) {
			names = append(names, t.Name)
		}
	}
	return names
}

// folderOf returns the folder with which a hospital approves a program that reads one at a path. It is "" if the path is.
func (f Playground) folderOf(hospital, at string) string {
	if i := slices.Index(f.tableNames(), hospital); i >= 0 && at != "" {
		return reads.Locate(f.Tables[i], at)
	}
	return ""
}
