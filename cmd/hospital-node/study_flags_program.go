package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/draft"
	"consilium/cmd/hospital-node/internal/programcmd"
	"consilium/internal/base/account"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node/trainer"
	"consilium/node/trainer/packcheck"
	"consilium/node/trainer/reads"
	"consilium/node/trainer/scriptpack"
	"consilium/testnet/input"
)

// errOnlyPackedFiles is a part of each error of a program that has failed its trial.
var errOnlyPackedFiles = errors.New("program has only the packed files: add any other with --file, but never a table of patients")

// script returns what the flags say about packing the program.
func (d *design) script() scriptpack.Request {
	return scriptpack.Request{
		Dir:       ".",
		Command:   words.SplitCommand(d.programCommand),
		Files:     slices.Clone(d.programFiles),
		Public:    d.publicFiles,
		Reads:     d.reads,
		Settings:  d.settings,
		Tables:    d.tables,
		Encoding:  d.encoding,
		IsTestnet: d.isProposed && !d.hasHomeTable,
	}
}

// adviseOnFolders adds --reads to the refusal of folders that were taken for folders of images.
func (d *design) adviseOnFolders(err error) error {
	_, isInput := errors.AsType[*input.Error](err)
	isAboutFolder := func(name string) bool {
		return reads.IsDir(name) && strings.Contains(err.Error(), filepath.Clean(name))
	}
	if !isInput || d.kind != programKind || d.reads != "" || !slices.ContainsFunc(d.tables, isAboutFolder) {
		return err
	}
	return fmt.Errorf("%w\nA program can also read its hospital's own folder, in any format: add --reads PATH, with the path at which "+
		"it opens the folder, or --reads . for files beside it", err)
}

// packProgram tries the program of --program on a hospital's rows, as `program check` does, and packs it. rows may be nil.
func (d *design) packProgram(ctx context.Context, a *cli.App, f *draft.Folder, script scriptpack.Request,
	rows *table.Table) (*programcmd.CheckReport, error) {
	settings, err := d.programKeys()
	if err != nil {
		return nil, err
	}
	f.Program = &draft.Program{Settings: *settings, Rounds: d.rounds, Seed: d.seed, IsFrozenLocal: d.frozen.IsLocal}

	script.Dictionary = f.Data.Dictionary
	check := &programcmd.CheckFlags{
		Request: script,
		Frozen:  d.frozen,
		Seed:    d.seed,
		Out:     filepath.Join(f.Path, draft.ProgramFile),

		IsSentUnread: d.hasHomeTable,
	}

	named := programcmd.FilesAmong(script.Command[1:])
	if err := refusePackedTable(named, d.tables); err != nil && !script.IsScript() {
		return nil, err
	}
	for _, file := range named {
		if !slices.ContainsFunc(check.Files, func(listed string) bool { return account.Within(listed, file) }) {
			check.Files = append(check.Files, file)
		}
	}

	var r *programcmd.CheckReport
	for again := true; again; again = check.AddLackedModules(a, f.Program.Bundle, err) {
		if f.Program.Bundle, err = check.BundleFiles(ctx, a); err != nil {
			return nil, err
		}
		a.Progressf("%sTrying the program for two rounds.", packcheck.List(f.Program.Bundle))
		r, err = check.Try(ctx, a, f.Program.Bundle, rows)
	}
	if errors.Is(err, trainer.ErrDiffers) {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("%w\nThe %w", d.adviseOnPlainScript(err), errOnlyPackedFiles)
	}
	for _, warning := range slices.Concat(r.Warnings, r.Notes) {
		a.Warnf("%s", warning)
	}
	return r, programcmd.SavePack(f.Program.Bundle, check.Out)
}

// refusePackedTable refuses a command that names a testnet's own table. Its nodes would all train on the same patients.
func refusePackedTable(packed, tables []string) error {
	for _, file := range tables {
		if m, err := table.MappingOf(file); err == nil {
			file = m.Path()
		}
		source, _ := os.Stat(file) // SameFile is false for nil

		for _, name := range packed {
			if info, _ := os.Stat(name); os.SameFile(info, source) {
				return cli.BadInput(fmt.Errorf("%s would be packed with the program, and every hospital would get all its patients.\n%s",
					name, trainer.ReadNodesTable))
			}
		}
	}
	return nil
}
