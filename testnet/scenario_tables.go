package testnet

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"

	"consilium/model/disclosure"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/testnet/cohort"
)

// Cohort has the hospitals of a demonstration and their rows.
type Cohort struct {
	Dictionary *table.Dictionary
	Drafted    string   // what the dictionary says, if it was drafted from the tables
	Notes      []string // how the tables were read, and what could not be used
	Names      []string
	Tables     []*table.Table
}

// Asked names what a person asks about. Mistakes in other columns do not stop the answer.
type Asked struct {
	Variables  []string // as they are called in the questions; nil: all
	Population string
	Encoding   string // of the tables, if they are not UTF-8
	Strict     bool   // what a hospital would have to decide stops the answer, also where few patients have it

	// Split deals a single table by a Dirichlet distribution over a column, and is written COLUMN:ALPHA. Seed draws it. A bare
	// COLUMN makes a hospital of each of its values. Without Split the patients are dealt in turn.
	Split string
	Seed  uint64

	questions []string // as they are written, for the variables that group rows
	levels    []string // as in [rehearsal.Demo]
	complete  any      // the study's key of that name
}

// FileTables reads a person's own tables: files, or a table.toml for each. Each of several tables becomes a hospital, named by
// its file. A single one is dealt to that many hospitals (0 stands for 4). Without the name of a dictionary it drafts one.
func FileTables(ctx context.Context, dictionary string, files []string, hospitals int, asked ...Asked) (*Cohort, error) {
	// asked is an optional argument: the first counts, and without one the zero value.
	a := append(asked, Asked{})[0]
	c, err := cohort.FromFiles(ctx, dictionary, files, hospitals, a.forCohort())
	return (*Cohort)(c), err
}

func (a Asked) forCohort() cohort.Asked {
	return cohort.Asked{
		Variables:  a.Variables,
		Questions:  a.questions,
		Levels:     a.levels,
		Population: a.Population,
		Complete:   a.complete,
		Strict:     a.Strict,
		Encoding:   a.Encoding,
		Split:      a.Split,
		Seed:       a.Seed,
	}
}

// TaskTables returns the rows of a built-in task, from its files in a folder.
func TaskTables(ctx context.Context, name, folder string, hospitals int, seed uint64) (*Cohort, error) {
	c, err := cohort.FromTask(ctx, name, folder, hospitals, seed)
	return (*Cohort)(c), err
}

// NoTables returns hospitals whose programs find their data themselves. 0 stands for four.
func NoTables(hospitals int) *Cohort {
	c := &Cohort{}
	for i := range cmp.Or(hospitals, cohort.DefaultHospitals) {
		c.Names = append(c.Names, fmt.Sprintf("hospital-%d", i+1))
	}
	return c
}

// with returns these hospitals with further members, who have no patients.
func (c *Cohort) with(others []string) *Cohort {
	all := *c
	all.Names = slices.Concat(c.Names, others)
	all.Tables = slices.Clone(c.Tables)
	for range others {
		all.Tables = append(all.Tables, table.Empty(c.Dictionary))
	}
	return &all
}

// last returns the party numbers of the last count members, which is where with puts the helpers.
func (c *Cohort) last(count int) (parties []int) {
	for i := range count {
		parties = append(parties, len(c.Names)-count+1+i)
	}
	return parties
}

// HandTo gives a hospital's rows to a program, with all variables of the dictionary. The seed draws the test patients.
func (c *Cohort) HandTo(cfg *trainer.Config, hospital int, seed uint64) {
	draw := testDraw{fraction: study.DefaultTestFraction}
	cfg.SetTable(c.Tables[hospital], c.variables(), c.testRows(hospital, seed, draw))
}

// testDraw says how a seed chooses the test patients of a program.
type testDraw struct {
	fraction float64
	shared   bool // all hospitals draw with one key, as in the runs that releases before 0.9.0 have saved
}

// testRows marks the rows of a hospital's test patients.
func (c *Cohort) testRows(hospital int, seed uint64, draw testDraw) []bool {
	t := c.Tables[hospital]
	key := binary.BigEndian.AppendUint64(nil, seed)

	// A patient is drawn by the hash of the row, or else by an identifier or a position. Only the first differs between hospitals, so
	// the others need a key of the hospital's own.
	if drawnByRow := t.Subjects == nil && t.Patients != nil; !drawnByRow && !draw.shared {
		key = binary.BigEndian.AppendUint64(key, uint64(hospital))
	}
	return t.TestRows(draw.fraction, disclosure.Secrets{Key: key})
}

// CSV returns a hospital's rows for a program, with all variables of the dictionary.
func (c *Cohort) CSV(hospital int) []byte { return c.Tables[hospital].CSV(c.variables()) }

func (c *Cohort) variables() (names []string) {
	for _, v := range c.Dictionary.Variables {
		names = append(names, v.Name)
	}
	return names
}
