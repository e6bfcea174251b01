package testnet

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/internal/base/workdir"
	"consilium/node/trainer"
	"consilium/protocol"
	"consilium/testnet/rehearsal"
)

// makeFolders gives each hospital's program a working folder of its own.
func (x *programTraining) makeFolders() (err error) {
	if x.source, err = workdir.Scan(cmp.Or(x.workDir, "."), x.Command...); err != nil {
		return err
	}
	if x.parts != nil {
		if err := x.source.AddNeighbours(x.parts.Original, x.Command); err != nil {
			return err
		}
	}
	changes := x.source.Watch()
	x.sharingWarnings = func() []string { return slices.Concat(x.packWarnings, changes()) }

	for i := range x.Names {
		folder, err := x.cloneFor(protocol.Party(i + 1))
		if err != nil {
			return err
		}
		x.folders = append(x.folders, folder)
	}
	return nil
}

// cloneFor returns a new working folder for a hospital. If a table was divided, it has the hospital's part under that table's name.
func (x *programTraining) cloneFor(p protocol.Party) (*workdir.Folder, error) {
	folder, err := x.source.Clone(x.dir)
	if err != nil || x.parts == nil {
		return folder, err
	}
	return folder, folder.Substitute(x.parts.Original, x.parts.Files[p-1])
}

// placeForTrials moves a hospital's configuration to a folder that the training has not touched. Each trial gets a copy of it.
func (x *programTraining) placeForTrials(cfg *trainer.Config) error {
	cfg.Command = x.Command
	cfg.Folder = cmp.Or(x.workDir, ".")
	if x.parts == nil {
		return nil
	}

	folder, err := x.cloneFor(protocol.Party(cfg.Number))
	if err != nil {
		return err
	}
	cfg.Command = folder.Command(x.Command)
	cfg.Folder = folder.Path
	return nil
}

// scratchConfig returns a hospital's configuration with a new working folder and TMPDIR, for a run whose files must not reach the
// training.
func (x *programTraining) scratchConfig(p protocol.Party) (trainer.Config, error) {
	folder, err := x.cloneFor(p)
	if err != nil {
		return trainer.Config{}, err
	}
	return x.configIn(folder, p, nil), nil
}

// nodeCommands returns the setting program of each node that runs in a process of its own. Such a node starts the program in its
// home, so the command of one that is not packed first changes to the working folder.
func (x *programTraining) nodeCommands() []string {
	return convert(x.folders, func(f *workdir.Folder) string {
		command := f.Command(x.Command)
		if x.script == nil {
			command = append([]string{"sh", "-c", `cd "$0" && exec "$@"`, f.Path}, command...)
		}
		return strings.Join(convert(command, words.Shell), " ")
	})
}

// saveFiles keeps what each hospital's program has written and printed, below the hospital's name in dir. An empty dir keeps nothing.
func (x *programTraining) saveFiles(dir string) (err error) {
	if dir == "" {
		return nil
	}

	for i, folder := range x.folders {
		own := filepath.Join(dir, x.Names[i])
		err = errors.Join(err, folder.Save(own), x.saveLastRun(protocol.Party(i+1), dir))
		if output := x.outputOf(protocol.Party(i + 1)); len(output) > 0 {
			err = errors.Join(err, os.MkdirAll(own, 0o700), durable.WriteFile(filepath.Join(own, rehearsal.OutputFile), output, 0o600))
		}
	}
	return err
}

// reportOutput passes on what the hospitals' programs have printed.
func (x *programTraining) reportOutput(ctx context.Context) {
	for i, name := range x.Names {
		if output := x.outputOf(protocol.Party(i + 1)); len(output) > 0 {
			rehearsal.ReportOutput(ctx, name, string(output))
		}
	}
}

func (x *programTraining) outputOf(p protocol.Party) []byte {
	output, _ := os.ReadFile(x.log(p)) // a program that has not started has none
	return output
}
