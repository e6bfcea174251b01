package testnet

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
	"consilium/node/trainer/scriptpack"
	"consilium/testnet/forks"
)

// This file rehearses a program that opens its hospital's data at a path. It runs from its packed files alone, as on real nodes.

// packedScript is such a program before it has been inspected.
type packedScript struct {
	bundle  trainer.Bundle
	blobs   string   // the folder with its binary files
	folders []string // of the hospitals' data; nil for tables

	forks *forks.Server // nil if each launch is a new interpreter
}

// readsFolders reports whether the hospitals' data are folders for the program to read.
func (r *manifestReader) readsFolders() bool {
	if r.Study.External == nil || r.Study.External.File == "" {
		return r.hasProgram() && scriptpack.Request{Reads: r.Reads, Tables: r.tableFiles()}.ReadsFolders()
	}

	text, _ := strict.ReadFile(r.file.Path(r.Study.External.File)) // unpack reports what is wrong with it
	packed, err := trainer.ParseBundle(text)
	return err == nil && packed.Reads.IsFolder()
}

// prepareCommand packs the program of a command if it is such a script. Any other runs in clones of its folder.
func (r *tablesReader) prepareCommand(ctx context.Context, x *programTraining) (err error) {
	if x.workDir, err = filepath.Abs(r.file.Path(".")); err != nil {
		return err
	}
	request := scriptpack.Request{
		Dir:        x.workDir,
		Command:    x.Command,
		Files:      r.Files,
		Reads:      r.Reads,
		Tables:     r.tableFiles(),
		Encoding:   r.Encoding,
		Dictionary: x.Dictionary,
		CanClone:   true,
	}
	if !request.IsScript() {
		r.tell(x, request.NoteMissingColumns(ctx))
		x.parts, err = r.parts.WriteVerbatim(x.dir)
		return err
	}

	pack, err := request.Pack(ctx)
	if err != nil {
		return err
	}
	for _, note := range pack.Notes {
		r.demo.Progressf("%s", note)
	}
	r.tell(x, pack.Warnings)

	x.lookups = request.WatchLookups(pack.Bundle, x.dir)
	x.Command = []string{pack.CheckedWith}
	hasLoop := scriptpack.Request{Dir: request.Dir, Command: request.Command, CanClone: true}.IsScript() // also without --reads
	return x.useScript(pack.Bundle, x.workDir, request.Tables, hasLoop)
}

// tell prints warnings at once, since they may explain a failure. A run that prints no progress has them in its report.
func (r *manifestReader) tell(x *programTraining, warnings []string) {
	if r.demo.Progress == nil {
		x.packWarnings = append(x.packWarnings, warnings...)
	}
	for _, warning := range warnings {
		r.demo.Progressf("Warning: %s", warning)
	}
}

// useScript makes the hospitals run a packed program in empty folders. data names their tables or folders.
func (x *programTraining) useScript(b *trainer.Bundle, blobs string, data []string, hasLoop bool) error {
	x.script = &packedScript{bundle: trainer.Bundle{Run: b.Run, Files: b.Files, Blobs: b.Blobs, Reads: b.Reads}, blobs: blobs}
	if b.Reads.IsFolder() {
		for _, folder := range data {
			x.script.folders = append(x.script.folders, reads.Locate(folder, b.Reads.Path))
		}
	}

	// Only such a script's launches compare their examples, and so notice the order of a set, on which all forks agree.
	if hasLoop && len(x.Command) == 1 {
		x.script.forks = forks.Start(x.Command[0], b, x.dir)
	}

	x.workDir = filepath.Join(x.dir, "program")
	return errors.Join(os.Mkdir(x.workDir, 0o700), x.searchPack(b, blobs))
}

// newBundle returns the bundle to inspect. Like the other methods, it takes nil for a program that is not packed.
func (s *packedScript) newBundle() *trainer.Bundle {
	if s == nil {
		return &trainer.Bundle{}
	}
	return new(s.bundle)
}

func (s *packedScript) configure(cfg *trainer.Config) {
	if s == nil {
		return
	}
	cfg.Blobs = s.blobs
	cfg.BeforeTrial = s.forks.Options
	if s.folders != nil {
		cfg.DataFolder = s.folders[cfg.Number-1]
	}
}

func (s *packedScript) close() {
	if s != nil {
		s.forks.Close()
	}
}

// advise returns the lines that follow the program's last output, if that speaks of a missing file or module.
func (s *packedScript) advise(output string) string {
	if s == nil || !scriptpack.LacksFile(output) {
		return ""
	}

	var names []string
	for _, f := range s.bundle.Files {
		names = append(names, f.Name)
	}
	return fmt.Sprintf("\n%s\nThe packed source is %s.", scriptpack.OnlyPacked, words.And(names))
}

// provideScript gives nodes in separate processes what real ones get from a proposal and its approval.
func (x *programTraining) provideScript() error {
	if x.script == nil || x.mode != Process {
		return nil
	}

	err := x.script.bundle.CopyBlobs(x.homes.dir, x.script.blobs)
	for i, data := range x.script.folders {
		err = errors.Join(err, reads.Grant(node.StudyDir(x.homes.homes[i], x.study.Hash()), data))
	}
	return err
}
