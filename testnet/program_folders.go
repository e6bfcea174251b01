package testnet

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/internal/base/workdir"
	"consilium/node/trainer"
	"consilium/protocol"
)

// makeFolders gives each hospital's program a working folder of its own.
func (x *programTraining) makeFolders() (err error) {
	if x.source, err = workdir.Scan(cmp.Or(x.workDir, "."), x.Command...); err != nil {
		return err
	}
	changes := x.source.Watch()
	x.sharingWarnings = func() []string { return slices.Concat(x.packWarnings, changes()) }

	for range x.Names {
		folder, err := x.source.Clone(x.dir)
		if err != nil {
			return err
		}
		x.folders = append(x.folders, folder)
	}
	return nil
}

// scratchConfig returns a hospital's configuration with a new working folder and TMPDIR, for a run whose files must not reach the
// training.
func (x *programTraining) scratchConfig(p protocol.Party) (trainer.Config, error) {
	folder, err := x.source.Clone(x.dir)
	if err != nil {
		return trainer.Config{}, err
	}
	return x.configIn(folder, p, nil), nil
}

// nodeCommands returns the setting program of each node that runs in a process of its own. Such a node starts the program in its
// home, so the command first changes to the working folder.
func (x *programTraining) nodeCommands() []string {
	return convert(x.folders, func(f *workdir.Folder) string {
		command := append([]string{"sh", "-c", `cd "$0" && exec "$@"`, f.Path}, f.Command(x.Command)...)
		return strings.Join(convert(command, words.Shell), " ")
	})
}

// saveFiles keeps what each hospital's program has written, below the hospital's name in dir. An empty dir keeps nothing.
func (x *programTraining) saveFiles(dir string) (err error) {
	if dir == "" {
		return nil
	}

	for i, folder := range x.folders {
		err = errors.Join(err, folder.Save(filepath.Join(dir, x.Names[i])))
	}
	return err
}
