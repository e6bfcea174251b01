// Package rehearsal has the settings of a run on one machine that are no keys of a study, such as the length of the Paillier key.
// They travel beside the study from the commands to package testnet.
package rehearsal

import (
	"consilium/model/nnetcall"
	"consilium/model/table"
	"consilium/node/study"
)

// Demo has the settings of `demo`.
type Demo struct {
	Mode      string // empty: all nodes run in this process
	StudyFile string // from which the study was read

	KeyBits  int  // of the Paillier key; 0: the default
	FreshKey bool // deal a key instead of using the published one

	// EndsWithModel is for a single network. The report's text then ends with its figures, beside those of each hospital alone, and
	// with what the sums reveal.
	EndsWithModel bool
	// IsVerbose adds the hospitals' names to the first lines of such a demo, and the count of each table's rows to any.
	IsVerbose bool
	// Reseeded is the command that trains that network from other initial weights, or "" if it has only one optimum.
	Reseeded string

	// Levels amend the dictionary that is drafted for a program, as [cohort.Cohort.SetLevels] describes.
	Levels []string

	LocalFrozen bool   // the nodes get only the hashes of a program's frozen tensors
	OwnDir      string // gets each hospital's own tensors and the files that its program wrote; empty: they are discarded

	// WarnOfLength, if set, is called once after the first rounds of a training that will take over two minutes.
	WarnOfLength func(Length)

	// Progress, if set, gets remarks on the tables.
	Progress func(format string, args ...any)

	// Trained, if set, gets a program's result as soon as the training has ended. The program's trials follow, and can take minutes.
	Trained func(Result, error)
}

// Progressf calls Progress if it is set.
func (d Demo) Progressf(format string, args ...any) {
	if d.Progress != nil {
		d.Progress(format, args...)
	}
}

// Result is the outcome of a demo.
type Result struct {
	Report     any               // a *testnet.DemoReport, *testnet.AskReport or *testnet.TrainReport, by the kind of study
	Dictionary *table.Dictionary // of the hospitals' tables; nil if they have none
}

// Testnet has the settings of `testnet up` that standing.Playground lacks.
type Testnet struct {
	Dropouts *int    // that the federation tolerates; nil: as many as the scheme allows
	Seed     *uint64 // of a split or of invented patients; nil: DefaultSeed

	// GeneratedName identifies the flags that describe the study, if any do. The same flags can give other files, as when a
	// program draws its initial weights.
	GeneratedName string

	Warnings map[string][]string // to repeat beside the result of a study, by its name

	// Watched names a study that starts at the pace "normal", so that a person has time to inject a fault.
	Watched string

	// Keys and Network amend the example that a testnet of invented patients proposes: its study, and the options of its nnet.
	Keys    study.Study
	Network []nnetcall.Option
}

// DefaultSeed is the default of --seed. All commands share it, so that they make the same hospitals of a table.
const DefaultSeed = 1
