package cohort

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"consilium/model"
	"consilium/model/table"
	"consilium/testnet/input"
)

// dictionaries has NAME.toml for each built-in task, and NAME.table.toml where the default mapping cannot read its files.
//
//go:embed dictionaries/*.toml
var dictionaries embed.FS

// Cohort has the hospitals of a demonstration with their rows.
type Cohort struct {
	Dictionary *table.Dictionary
	Drafted    string   // what the dictionary says, if it was drafted from the tables
	Notes      []string // how the tables were read, and what could not be used
	Routine    []string // those of the notes that only --verbose prints
	SplitNote  string   // the one that says how a single table was divided, or ""
	Names      []string
	Tables     []*table.Table

	confirmed map[string][]any // the key confirm of a built-in task's table.toml
}

// DefaultHospitals is the default number of hospitals in a demonstration.
const DefaultHospitals = 4

func (c *Cohort) addTable(ctx context.Context, name string, m *table.Mapping) error {
	t, report, err := table.Open(ctx, m, c.Dictionary)
	if err == nil {
		err = report.Err()
	}
	if err != nil {
		return &input.Error{Cause: err}
	}

	c.Names = append(c.Names, name)
	c.Tables = append(c.Tables, t)
	return nil
}

// groupRows numbers the groups of rows that stay together, in order of appearance, and returns the group of each row. A group is a
// cluster, or else a patient, because hospitals never share either.
func groupRows(all *table.Table, byPatient bool, clusters []string) []int {
	keyOf := func(row int) uint64 { return uint64(row) }
	if at := slices.IndexFunc(clusters, func(name string) bool { return all.Dictionary.Called(name) != nil }); at >= 0 {
		column := all.Columns[all.Dictionary.Called(clusters[at]).Name]
		keyOf = func(row int) uint64 { return table.ValueBits(column[row]) }
	} else if all.Repeats && byPatient {
		keyOf = func(row int) uint64 { return all.Subjects[row] }
	}

	groups := make([]int, all.Rows)
	numbers := map[uint64]int{}
	for row := range groups {
		if _, seen := numbers[keyOf(row)]; !seen {
			numbers[keyOf(row)] = len(numbers)
		}
		groups[row] = numbers[keyOf(row)]
	}
	return groups
}

// assignment divides the rows of a single table among hospitals.
type assignment struct {
	names  []string // of the hospitals
	owners []int    // the hospital of each row
	note   string   // describes the result; empty for an even split
}

// assignRows divides the only table, which was read from file: round-robin, or as about.Split says. left has the columns that a drafted
// dictionary lacks. If hospitals is 0, a bare column decides their number, and otherwise it is the default.
func (c *Cohort) assignRows(ctx context.Context, file string, about Asked, left []table.LeftOut, hospitals int) (*assignment, error) {
	if namesColumn(about.Split) {
		return c.assignByColumn(ctx, file, about, hospitals)
	}

	hospitals = cmp.Or(hospitals, DefaultHospitals)
	all := c.Tables[0]
	clusters, _ := clustersOf(about.Questions)
	if about.Split == "" {
		return &assignment{names: partNames(hospitals), owners: assignEvenly(all, hospitals, clusters)}, nil
	}

	s, err := parseSplit(about.Split, about.Seed)
	if err != nil {
		return nil, err
	}
	v, err := s.variable(c.Dictionary, left)
	if err != nil {
		return nil, err
	}

	groups := groupRows(all, true, clusters)
	ownerOfGroup, note, err := s.owners(v, all.Columns[v.Name], groups, hospitals)
	if err != nil {
		return nil, err
	}
	a := &assignment{names: partNames(hospitals), note: note}
	for _, group := range groups {
		a.owners = append(a.owners, ownerOfGroup[group])
	}
	return a, nil
}

// assignEvenly returns the hospital of each row when the groups of rows are dealt round-robin.
func assignEvenly(all *table.Table, hospitals int, clusters []string) (owners []int) {
	for _, group := range groupRows(all, all.CountPatients(nil) >= hospitals, clusters) {
		owners = append(owners, group%hospitals)
	}
	return owners
}

// partNames names the hospitals that get the parts of a single table.
func partNames(hospitals int) (names []string) {
	for h := range hospitals {
		names = append(names, fmt.Sprintf("hospital-%d", h+1))
	}
	return names
}

// FromTask returns the rows of a built-in task, from its files in a folder.
func FromTask(ctx context.Context, name, folder string, hospitals int, seed uint64) (*Cohort, error) {
	name = cmp.Or(name, "synthetic")
	task, ok := model.Embedded(name)
	if !ok {
		return nil, &input.Error{Cause: input.Choice("task", name, model.EmbeddedNames())}
	}
	if task.Generator == nil && folder == "" {
		return nil, &input.Error{Cause: fmt.Errorf("task %s needs its files: name their folder with --data DIR; `hospital-node data get "+
			"%[1]s` gets them", name)}
	}

	text, err := TaskDictionary(name)
	if err != nil {
		return nil, err
	}

	c := &Cohort{}
	if c.Dictionary, err = table.ParseDictionary(text); err != nil {
		return nil, err
	}

	m := &table.Mapping{}
	if text, err := dictionaries.ReadFile("dictionaries/" + name + ".table.toml"); err == nil {
		if m, err = table.ParseMapping(text); err != nil {
			return nil, err
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	m.Folder = folder
	c.confirmed = m.Confirm
	switch {
	case task.Generator != nil:
		return c, c.generate(cmp.Or(hospitals, DefaultHospitals), seed, m)
	case task.SingleFile != nil:
		m.File = task.SingleFile.File
		if err := c.addTable(ctx, "all", m); err != nil {
			return nil, err
		}

		all := c.Tables[0]
		c.Names, c.Tables = partNames(cmp.Or(hospitals, DefaultHospitals)), nil
		owners := assignEvenly(all, len(c.Names), nil)
		for h := range c.Names {
			c.Tables = append(c.Tables, all.Select(func(row int) bool { return owners[row] == h }))
		}
		return c, nil
	}

	if hospitals > len(task.Hospitals) {
		return nil, &input.Error{Cause: fmt.Errorf("--hospitals %d: task %s has only %d hospitals", hospitals, name, len(task.Hospitals))}
	}

	for i, h := range task.Hospitals {
		own := *m
		own.File = h.File
		if hospitals > 0 && i >= hospitals {
			break
		}
		if err := c.addTable(ctx, h.Name, &own); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// generate adds hospitals with synthetic patients.
func (c *Cohort) generate(hospitals int, seed uint64, m *table.Mapping) error {
	for i := range hospitals {
		text, err := model.SyntheticTable(seed, i, hospitals)
		if err != nil {
			return &input.Error{Cause: err}
		}
		t, _, err := table.Read(text, m, c.Dictionary)
		if err != nil {
			return err
		}
		c.Names = append(c.Names, model.HospitalName(i))
		c.Tables = append(c.Tables, t)
	}
	return nil
}

// TaskDictionary returns the text of a built-in task's dictionary. The default is task synthetic.
func TaskDictionary(name string) ([]byte, error) {
	return dictionaries.ReadFile("dictionaries/" + cmp.Or(name, "synthetic") + ".toml")
}
