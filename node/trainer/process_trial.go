package trainer

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"sync"

	"consilium/internal/base/workdir"
	"consilium/node/trainer/reads"
)

// A trial is a run of a program whose results enter no sum. It often gets an altered table, so nothing that it writes may reach the
// training or another trial. Each one has a new working folder and TMPDIR, which are removed when it ends.

// forTrial returns a configuration whose runs are trials. They save no tensors, and log nothing but changes to the hospital's files.
func (cfg Config) forTrial() Config {
	cfg.changes = cfg.changeLog()
	cfg.Log = nil
	cfg.Logger = nil
	cfg.Keep = ""
	cfg.isTrial = true
	return cfg
}

// renamedForTrial is forTrial with names of study and hospital that only the n-th trial has. Programs build the paths of their scratch
// files from these names.
func (cfg Config) renamedForTrial(n int) Config {
	cfg.nameSuffix = fmt.Sprintf("-trial-%d-%d", cfg.Number, n)
	return cfg.forTrial()
}

// launchTrial starts a program in folders of its own. Killing the process removes them.
func (p Place) launchTrial(b *Bundle) (_ *process, err error) {
	temp, err := os.MkdirTemp("", workdir.TempPrefix)
	if err != nil {
		return nil, err
	}
	working := ""
	remove := func() {
		_ = os.RemoveAll(temp)
		_ = os.RemoveAll(working)
	}
	defer func() {
		if err != nil {
			remove()
		}
	}()

	p.Folder = cmp.Or(p.Folder, ".")
	if err := os.MkdirAll(p.Folder, 0o700); err != nil {
		return nil, err
	}
	if len(b.Files) > 0 { // Folder may be the only file system that a launcher such as srun shares with its machines
		working, err = reads.NewTrialFolder(p.Folder, temp)
		p.Folder = working
	} else {
		p, err = p.clonedInto(temp)
	}
	if err != nil {
		return nil, fmt.Errorf("make a folder for a trial: %w", err)
	}

	if p.BeforeTrial != nil {
		p.Command = slices.Concat(p.Command, p.BeforeTrial())
	}
	env := []string{"TMPDIR=" + temp}
	if p.trialEnv != "" {
		env = append(env, p.trialEnv)
	}
	started, err := p.startProcess(b, env...)
	if err != nil {
		return nil, err
	}
	kill := started.kill
	started.kill = sync.OnceFunc(func() {
		kill()
		<-started.exited
		remove()
	})
	return started, nil
}

// clonedInto returns a place with a copy of Folder, for a program that is not packed and so finds its files there.
func (p Place) clonedInto(parent string) (Place, error) {
	source, err := workdir.Scan(p.Folder, p.Command...)
	if err != nil {
		return p, err
	}
	clone, err := source.Clone(parent)
	if err != nil {
		return p, err
	}

	p.Folder = clone.Path
	p.Command = clone.Command(p.Command)
	p.Library = cmp.Or(p.Library, parent)
	return p, nil
}
