package testnet

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"consilium/model/table"
	"consilium/node"
	"consilium/node/trainer"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
)

// ManifestSaved has what a sweep has made of a run's tables and program. A later release may draft or pack otherwise, and then takes these.
type ManifestSaved struct {
	Dictionary string `toml:"dictionary"` // if it was drafted
	Pack       string `toml:"pack"`       // the text of program.toml
}

// maxSavedPack keeps a saved run within the size of a manifest, although quoting can double a text.
const maxSavedPack = 1 << 20

// savedInputs returns what the runs of a seed save, or nil if nothing was drafted or packed.
func (e *experiment) savedInputs(seed uint64) (*ManifestSaved, error) {
	s, err := e.scenarioOf(seed)
	if err != nil || e.savedBy(e.file) != "" {
		return e.Saved, err
	}

	var saved ManifestSaved
	switch {
	case s.cohort == nil || s.cohort.Drafted == "":
	case s.study.Asks():
		saved.Dictionary = string(s.studyFiles[table.DictionaryFile])
	default:
		text, err := s.cohort.SourceDictionary()
		if err != nil {
			return nil, err
		}
		saved.Dictionary = string(text)
	}
	if program := s.study.External; program != nil && len(s.studyFiles[program.File]) <= maxSavedPack {
		saved.Pack = string(s.studyFiles[program.File])
	}

	if saved == (ManifestSaved{}) {
		return nil, nil
	}
	return &saved, nil
}

// savedByOther returns the inputs that another release has saved. This one's own follow from the files, which may have been edited since.
func (r *manifestReader) savedByOther() ManifestSaved {
	if r.Saved == nil || r.savedBy(r.file) == node.Version {
		return ManifestSaved{}
	}
	return *r.Saved
}

// fileCohort reads the hospitals' files. It takes the dictionary of a saved run unless today's draft is the same.
func (r *manifestReader) fileCohort(ctx context.Context, files []string, hospitals int) (*cohort.Cohort, error) {
	c, err := cohort.FromFiles(ctx, r.file.Path(r.Study.Dictionary), files, hospitals, r.asked())
	saved := []byte(r.savedByOther().Dictionary)
	if len(saved) == 0 || r.Study.Dictionary != "" {
		return c, err
	}
	if err == nil {
		if drafted, _ := c.SourceDictionary(); bytes.Equal(drafted, saved) {
			return c, nil
		}
	}

	dir, err := os.MkdirTemp("", "consilium-saved-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	dictionary := filepath.Join(dir, table.DictionaryFile)
	if err := os.WriteFile(dictionary, saved, 0o600); err != nil {
		return nil, err
	}
	return cohort.FromFiles(ctx, dictionary, files, hospitals, r.asked())
}

// savedPack returns the pack whose method a saved run keeps, or nil.
func (r *manifestReader) savedPack() (*trainer.Bundle, error) {
	text := r.savedByOther().Pack
	if text == "" {
		return nil, nil
	}
	packed, err := trainer.ParseBundle([]byte(text))
	if err != nil {
		return nil, r.file.At(err, "saved", "pack")
	}
	return packed, nil
}

// whyOtherState says what can keep a saved run from ending in its saved state.
func (m *Manifest) whyOtherState(file input.File) string {
	const edited = "the tables, the program or its packages have changed since the run was saved"
	switch release := m.savedBy(file); {
	case release == node.Version:
		return edited
	case m.Saved == nil && !m.trainsTask():
		return fmt.Sprintf("release %s has saved no dictionary and no pack with it, and this release may draft, pack or compute otherwise, "+
			"or else %s. For the saved state, run release %[1]s", release, edited)
	case ranWithoutHomes(release) && m.Study.Analysis != nil:
		return fmt.Sprintf("this release draws a network's test patients as a study does, and may compute otherwise than %s, or else %s. "+
			"For the saved state, run release %[1]s", release, edited)
	default:
		return fmt.Sprintf("this release may compute otherwise than %s, or else %s. For the saved state, run release %[1]s", release, edited)
	}
}
