package standing

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node/service"
	"consilium/node/study/proposal"
	"consilium/protocol"
	"consilium/testnet/input"
)

// foundingFile, in a testnet's folder, has its founding. Releases before 0.9.0 wrote none.
const foundingFile = "founding.json"

// founding records what a testnet was made from, so that the same command can resume it.
type founding struct {
	Hospitals int               `json:"hospitals"`        // that have patients
	Tables    map[string]string `json:"tables,omitempty"` // the SHA-256 of each table that was given, by the name that it gives a hospital
	Split     string            `json:"split,omitempty"`
	Model     string            `json:"model,omitempty"`
	Scheme    string            `json:"scheme"`
	Hybrid    bool              `json:"hybrid,omitempty"`
	Seed      *uint64           `json:"seed,omitempty"`
	Example   string            `json:"example,omitempty"`   // see Playground.exampleSettings
	Study     string            `json:"study,omitempty"`     // the file, in the folder, of the study that the testnet has written itself
	Proposed  string            `json:"proposed,omitempty"`  // the SHA-256 of the files of the last study that `up` has proposed
	Generated string            `json:"generated,omitempty"` // the generated name of that study, if --name has replaced it
}

// founding returns what a new testnet is made from, except for its study.
func (f Playground) founding() founding {
	o := founding{
		Hospitals: f.hospitals(),
		Tables:    map[string]string{},
		Split:     f.Split,
		Model:     f.Model,
		Scheme:    cmp.Or(f.Scheme, protocol.SchemeShamir),
		Hybrid:    f.Hybrid,
		Seed:      f.Settings.Seed,
		Example:   f.exampleSettings(),
	}
	for i, name := range f.tableNames() {
		o.Tables[name] = f.digestTable(f.Tables[i])
	}
	return o
}

// digestTable returns the digest of a data file, a folder of images, or a table.toml with the file that it names.
func (f Playground) digestTable(file string) string {
	digest := sha256.New()
	input.DigestPath(digest, file, f.Dir)
	if m, err := table.MappingOf(file); err == nil && m.File != "" && m.File != file {
		input.DigestPath(digest, m.Path(), f.Dir)
	}
	for _, line := range f.Answers.For(file) {
		fmt.Fprintln(digest, line)
	}
	return fmt.Sprintf("%x", digest.Sum(nil))
}

func (o founding) write(dir string) error {
	return durable.WritePrivateJSON(filepath.Join(dir, foundingFile), o)
}

// readFounding returns nil for a testnet that has none.
func readFounding(dir string) (*founding, error) {
	file := filepath.Join(dir, foundingFile)
	text, err := durable.ReadFile(file)
	if text == nil || err != nil {
		return nil, err
	}

	o := &founding{}
	if err := json.Unmarshal(text, o); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return o, nil
}

// resume checks that the flags agree with the testnet in the folder, and returns the study to propose, if any. A flag that is left out
// keeps the testnet's setting.
func (f Playground) resume(federation *Federation) (study string, err error) {
	was, err := readFounding(f.Dir)
	switch {
	case err != nil:
		return "", err
	case was == nil && (len(f.Tables) > 0 || f.Hospitals > 0 || f.Split != "" || f.Model != "" || f.Scheme != "" || f.Hybrid):
		return "", &input.Error{Cause: fmt.Errorf("%s already has a testnet, which an earlier release has made and which keeps its settings: "+
			"resume it with --dir alone, or name another folder with --dir", f.Dir)}
	case was == nil:
		was = &founding{}
	}

	if err := cmp.Or(f.compareTables(was), f.compareFlags(was), f.compareSettings(was, federation)); err != nil {
		return "", &input.Error{Cause: fmt.Errorf("%s already has a testnet, %w. Resume it with `hospital-node testnet up --dir %s`, or "+
			"make a new one with another --dir", f.Dir, err, words.Shell(f.Dir))}
	}

	study = f.Study
	if study == "" && was.Study != "" && was.Proposed == "" { // the first start was interrupted
		study = filepath.Join(f.Dir, was.Study)
	}
	// Federation.Propose reports a study that cannot be read.
	if files, err := service.ReadStudy(study); err == nil && digestStudy(files) == was.Proposed {
		study = ""
	}
	if was.Generated != "" && was.Generated == f.Settings.GeneratedName {
		study = ""
	}
	return study, f.allowPrograms(federation)
}

// noteProposed keeps a testnet that is resumed by the same command from proposing its study again.
func noteProposed(dir string, files map[string][]byte, generatedName string) error {
	was, err := readFounding(dir)
	if was == nil {
		return err
	}
	was.Proposed = digestStudy(files)
	was.Generated = ""
	if !bytes.Contains(files[proposal.StudyFile], []byte(generatedName)) {
		was.Generated = generatedName
	}
	return was.write(dir)
}

func digestStudy(files map[string][]byte) string {
	digest := sha256.New()
	fmt.Fprint(digest, files) // in the order of their names
	return fmt.Sprintf("%x", digest.Sum(nil))
}

// compareFlags returns a clause on the first flag that contradicts a testnet, or nil.
func (f Playground) compareFlags(was *founding) error {
	differs := func(flag, given, has string) error {
		switch {
		case given == "" || given == has:
			return nil
		case has == "":
			return fmt.Errorf("which was made without --%s", flag)
		}
		return fmt.Errorf("which has --%s %s, not %s", flag, has, given)
	}

	var hospitals, hybrid error
	if f.Hospitals != 0 && len(f.Tables) <= 1 { // several tables decide the number
		hospitals = differs("hospitals", fmt.Sprint(f.Hospitals), fmt.Sprint(was.Hospitals))
	}
	if f.Hybrid && !was.Hybrid {
		hybrid = errors.New("which was made without --hybrid")
	}
	return cmp.Or(hospitals, differs("split", f.Split, was.Split), differs("model", f.Model, was.Model),
		differs("scheme", f.Scheme, was.Scheme), hybrid)
}

// compareSettings is compareFlags for Playground.Settings.
func (f Playground) compareSettings(was *founding, federation *Federation) error {
	if seed := seedOf(was.Seed); f.Settings.Seed != nil && *f.Settings.Seed != seed {
		return fmt.Errorf("which has --seed %d, not %d", seed, *f.Settings.Seed)
	}
	if given := f.exampleSettings(); given != "" && given != was.Example {
		return errors.New("whose study was made with other flags")
	}
	if f.Settings.Dropouts == nil {
		return nil
	}

	members, err := federation.Roster()
	if err != nil {
		return fmt.Errorf("whose roster cannot be read: %w", err)
	}
	if has := members.Thresholds().Dropouts; has != *f.Settings.Dropouts {
		return fmt.Errorf("which has --tolerate-dropouts %d, not %d", has, *f.Settings.Dropouts)
	}
	return nil
}

// compareTables returns a clause on the first table that contradicts a testnet, or nil. The tables' order and folder do not matter.
func (f Playground) compareTables(was *founding) error {
	switch {
	case len(f.Tables) == 0:
		return nil
	case len(was.Tables) == 0:
		return fmt.Errorf("which has invented patients, not those of %s", f.Tables[0])
	}

	missing := maps.Clone(was.Tables)
	for i, name := range f.tableNames() {
		file := f.Tables[i]
		digest, known := missing[name]
		_, err := os.Stat(file)
		switch {
		case !known:
			return fmt.Errorf("which was made without %s", file)
		case err != nil:
			return fmt.Errorf("with which %s cannot be compared: %w", file, errors.Unwrap(err))
		case digest != f.digestTable(file):
			return fmt.Errorf("and %s has changed since that testnet imported it", file)
		}
		delete(missing, name)
	}

	if len(missing) > 0 {
		return fmt.Errorf("which also has the table of %s", words.And(slices.Sorted(maps.Keys(missing))))
	}
	return nil
}
