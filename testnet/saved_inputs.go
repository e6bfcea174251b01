package testnet

import (
	"cmp"
	"fmt"
	"regexp"

	"consilium/model/table"
	"consilium/node"
	"consilium/node/trainer"
	"consilium/testnet/input"
)

// ManifestSaved has what a sweep has made of a run's tables and program. A later release may draft or pack otherwise, and then takes these.
type ManifestSaved struct {
	Dictionary string `toml:"dictionary"` // if it was drafted
	Pack       string `toml:"pack"`       // the text of program.toml
}

// maxSavedPack keeps a saved run within the size of a manifest, although quoting can double a text.
const maxSavedPack = 1 << 20

// savedRunHead matches the first line of a saved run. Only that line records the release of a run that has no [replay].
var savedRunHead = regexp.MustCompile(`^# One run of a sweep(?: by release (\S+))?\. `)

// savedBy returns the release whose sweep has saved the manifest, or "" if it is no saved run.
func (m *Manifest) savedBy(file input.File) string {
	const unnamed = "0.6.0" // the only release that has not written its number
	if m.Replay != nil {
		return cmp.Or(m.Replay.Release, unnamed)
	}
	if match := savedRunHead.FindStringSubmatch(file.Text()); match != nil {
		return cmp.Or(match[1], unnamed)
	}
	return ""
}

// isOtherRelease reports whether a run was saved by another release. It runs with today's defaults, but has to open, so neither the
// disclosure rules nor questions about a hospital's part apply to it.
func isOtherRelease(savedBy string) bool { return savedBy != "" && savedBy != node.Version }

// savedInputs returns what the runs of a seed save, or nil if nothing was drafted or packed.
func (e *experiment) savedInputs(seed uint64) (*ManifestSaved, error) {
	s, err := e.scenarioOf(seed)
	if err != nil || e.savedBy(e.file) != "" {
		return e.Saved, err
	}

	var saved ManifestSaved
	if s.cohort != nil && s.cohort.Drafted != "" {
		saved.Dictionary = string(s.studyFiles[table.DictionaryFile])
	}
	if program := s.study.External; program != nil && len(s.studyFiles[program.File]) <= maxSavedPack {
		saved.Pack = string(s.studyFiles[program.File])
	}

	if saved == (ManifestSaved{}) {
		return nil, nil
	}
	return &saved, nil
}

// savedPack returns the pack whose method a run of another release keeps, or nil. This one's own follows from the files, which may have
// been edited since.
func (r *manifestReader) savedPack() (*trainer.Bundle, error) {
	if r.Saved == nil || r.Saved.Pack == "" || r.savedBy(r.file) == node.Version {
		return nil, nil
	}
	packed, err := trainer.ParseBundle([]byte(r.Saved.Pack))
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
	default:
		return fmt.Sprintf("this release may compute otherwise than %s, or else %s. For the saved state, run release %[1]s", release, edited)
	}
}
