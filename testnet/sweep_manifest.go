package testnet

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/words"
	"consilium/internal/base/workdir"
	"consilium/model/nnetcall"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/study"
	"consilium/testnet/input"
	"consilium/testnet/sweep"
)

// This file writes the manifest of one run of a sweep, and finds out whether a saved run still has the same inputs.

// timedKey returns a key of the manifest that only a sweep honours, or "" if it has none.
func (m *Manifest) timedKey() string {
	for _, key := range []struct {
		name string
		set  bool
	}{
		{"away", m.Away != nil},
		{"trace", m.Trace != ""},
		{"outage", m.Outage != ""},
		{"step", m.Step != ""},
		{"start", m.Start != ""},
		{"runs", m.Runs != 0},
		{"hospital", slices.ContainsFunc(m.Members, func(h ManifestHospital) bool {
			return h.Away != nil || h.Trace+h.Outage+h.Step+h.Bandwidth != ""
		})},
	} {
		if key.set {
			return key.name
		}
	}
	return ""
}

// newTiming returns the reader of those keys.
func newTiming(m Manifest, file input.File) *sweep.Timing {
	return &sweep.Timing{
		File:      file,
		Keys:      sweep.Keys{Away: m.Away, Trace: m.Trace, Outage: m.Outage, Step: m.Step},
		Start:     m.Start,
		Tick:      m.Study.Tick,
		Deadlines: m.Study.Deadlines,
		Members: convert(m.Members, func(h ManifestHospital) sweep.Keys {
			return sweep.Keys{Away: h.Away, Trace: h.Trace, Outage: h.Outage, Step: h.Step, Bandwidth: h.Bandwidth}
		}),
	}
}

// maxNetworkSeed is the largest seed that nnet takes.
const maxNetworkSeed = 1 << 53

// withSeed returns the manifest of one seed. In a sweep that seed also draws the initial weights of each network that names none.
func (e *experiment) withSeed(seed uint64) Manifest {
	m := e.Manifest
	m.Study.Seed = seed
	m.Study.Analysis = maps.Clone(m.Study.Analysis)
	for title, text := range m.Study.Analysis {
		// The option split decides on the test patients, so a saved run must have the defaults.
		text = nnetcall.Renew(nnetcall.With(text, nnetcall.Defaults(text, m.Study.Privacy != nil, m.Study.Reveal != "")...))
		if call, isNetwork := nnetcall.Read(text); isNetwork && !call.Has("seed") && m.timedKey() != "" {
			text = nnetcall.With(text, nnetcall.Option{Name: "seed", Value: fmt.Sprint(seed % maxNetworkSeed)})
		}
		m.Study.Analysis[title] = text
	}
	return m
}

// single returns the manifest of one run.
func (e *experiment) single(away float64, seed uint64) Manifest {
	m := e.withSeed(seed)
	m.Runs = 1
	m.Folder = ""
	m.Replay = nil
	if _, pattern, _ := e.timing.Rates(); pattern == nil { // plan has checked the key
		m.Away = away
	}
	return m
}

// release returns the release that the runs name. A saved run keeps its own when it is saved again, since it keeps that release's pack.
func (e *experiment) release() string { return cmp.Or(e.savedBy(e.file), node.Version) }

// Inputs returns the run's manifest, with the version of this program and the digests of the files that it reads.
func (e *experiment) Inputs(away float64, seed uint64) ([]byte, error) {
	text, err := encodeManifest(e.single(away, seed))
	return slices.Concat([]byte(node.Version+e.opt.Mode+e.release()), text, e.files), err
}

// ReplayFile returns the manifest of a run with the sets of its sums.
func (e *experiment) ReplayFile(run *sweep.Run, folder string) ([]byte, error) {
	m := e.single(run.Away, run.Seed)
	var err error
	if m.Folder, err = relativePath(folder, e.file.Path(".")); err != nil {
		return nil, err
	}

	if m.Saved, err = e.savedInputs(run.Seed); err != nil {
		return nil, err
	}

	// The sets do not determine a private training, whose nodes draw secret noise, or one with a rank, whose error feedback depends on
	// the steps that a hospital computed while it was left out.
	onNodes := "real nodes run the same absences."
	if run.Finished && m.Study.Privacy == nil && (m.Study.External == nil || m.Study.External.Rank == 0) {
		onNodes = "real nodes sum the sets below [replay], and must end in the same state."
		m.Replay = &ManifestReplay{Sets: run.Sets(), State: run.State, Release: e.release()}
	}

	head := "# One run of a sweep by release " + e.release() + ". `hospital-node sim FILE` simulates it again.\n" +
		"# With --mode virtual, " + onNodes + "\n"
	text, err := encodeManifest(m)
	return append([]byte(head), text...), err
}

// relativePath returns the path of target as seen from a folder. Symbolic links are resolved first, since ".." does not undo them.
func relativePath(folder, target string) (string, error) {
	paths := []string{folder, target}
	for i, path := range paths {
		absolute, err := filepath.Abs(path)
		if err != nil {
			return "", err
		}
		if paths[i], err = filepath.EvalSymlinks(absolute); err != nil {
			return "", err
		}
	}
	return filepath.Rel(paths[0], paths[1])
}

func encodeManifest(m Manifest) ([]byte, error) {
	var text bytes.Buffer
	encoder := toml.NewEncoder(&text)
	encoder.Indent = ""
	err := encoder.Encode(study.KeysSet(m))
	return text.Bytes(), err
}

// isEdited reports whether the files that the manifest reads have changed since the sweep began.
func (e *experiment) isEdited() bool {
	now, err := e.digestFiles()
	return err != nil || !bytes.Equal(now, e.files)
}

// digestFiles returns a digest of what the manifest reads: tables, traces, the dictionary, the task, and the program's
// code and configuration.
func (e *experiment) digestFiles() ([]byte, error) {
	digest := sha256.New()
	names := []string{e.Trace, e.Study.Dictionary}
	for _, member := range e.Members {
		names = append(names, member.Trace)
	}
	if e.Study.External != nil {
		names = append(names, e.Study.External.File)
	}
	for _, name := range names {
		input.DigestPath(digest, e.file.Path(name), e.opt.Dir)
	}

	// A task has read its rows from files that only it knows.
	if e.trainsTask() {
		s, err := e.scenarioOf(e.Study.Seed)
		if err != nil {
			return nil, err
		}
		fmt.Fprint(digest, s.studyFiles)
		for _, h := range s.hospitals {
			fmt.Fprint(digest, h.Data)
		}
		return digest.Sum(nil), nil
	}

	tables := []string{e.Data}
	for _, member := range e.Members {
		tables = append(tables, member.Data)
	}
	for _, name := range tables {
		input.DigestPath(digest, e.file.Path(name), e.opt.Dir)
		if mapping, err := table.MappingOf(e.file.Path(name)); err == nil && mapping.Path() != e.file.Path(name) && mapping.File != "" {
			input.DigestPath(digest, mapping.Path(), e.opt.Dir)
		}
	}

	// A packed program has all its files in the one that was hashed above.
	if e.Program != "" && (e.Study.External == nil || e.Study.External.File == "") {
		command := words.SplitCommand(e.Program)
		if e.Study.External != nil { // a setting may name a file
			command = append(command, fmt.Sprint(e.Study.External.Settings))
		}

		// The manifest counts by its keys, so that more rates or seeds leave the saved runs valid.
		digest.Write(workdir.Digest(e.file.Path("."), command, func(path string) bool { return sweep.IsOutput(path) || e.file.Is(path) }))
	}
	return digest.Sum(nil), nil
}
