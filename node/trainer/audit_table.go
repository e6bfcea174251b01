package trainer

import (
	"bytes"
	"encoding/csv"
	"maps"
	"slices"
)

const (
	minTrialPatients = 6  // training patients, of whom a third form the probe
	maxProbePatients = 31 // a prime, so that hardly any class has the same proportion in the probe as in the table
	maxGroupPatients = 8  // of a uniform group
	maxCodes         = 10 // distinct values of a number or a text that may stand for a category
)

// trialPatient has the cells of one patient's rows.
type trialPatient [][]string

// trialTable is a table on which a program is tried. Its methods return changed copies.
type trialTable struct {
	header   []string
	levels   map[string][]string
	training []trialPatient
	test     []trialPatient
}

// trialTable returns the hospital's table, and whether it has one.
func (cfg Config) trialTable() (trialTable, bool) {
	records, err := csv.NewReader(bytes.NewReader(cfg.Rows)).ReadAll()
	if err != nil || len(records) != 1+len(cfg.layout.Test) {
		return trialTable{}, false
	}

	t := trialTable{header: records[0], levels: cfg.layout.Levels}
	for _, rows := range cfg.layout.rowsByPatient() {
		var patient trialPatient
		for _, row := range rows {
			patient = append(patient, records[1+row])
		}
		if cfg.layout.Test[rows[0]] == '1' {
			t.test = append(t.test, patient)
		} else {
			t.training = append(t.training, patient)
		}
	}
	return t, true
}

// rowsByPatient returns the rows of each patient, in the order of their first rows.
func (l tableLayout) rowsByPatient() (patients [][]int) {
	for row := range len(l.Test) {
		// Patients are numbered in the order of their first rows, so a number below len(patients) has been seen.
		if l.Patients != nil && l.Patients[row] < len(patients) {
			patients[l.Patients[row]] = append(patients[l.Patients[row]], row)
		} else {
			patients = append(patients, []int{row})
		}
	}
	return patients
}

// handTo returns a configuration whose program gets this table.
func (t trialTable) handTo(cfg Config) Config {
	records := [][]string{t.header}
	var marks []byte
	var serials []int
	for serial, patient := range slices.Concat(t.training, t.test) {
		mark := byte('0')
		if serial >= len(t.training) {
			mark = '1'
		}
		for _, row := range patient {
			records = append(records, row)
			marks = append(marks, mark)
			serials = append(serials, serial)
		}
	}

	var text bytes.Buffer
	_ = csv.NewWriter(&text).WriteAll(records) // into memory
	cfg.Rows = text.Bytes()
	cfg.layout.Test = string(marks)
	if cfg.layout.Patients != nil {
		cfg.layout.Patients = serials
	}
	return cfg
}

func (t trialTable) trainingRows() int { return len(slices.Concat(t.training...)) }
func (t trialTable) rows() int         { return t.trainingRows() + len(slices.Concat(t.test...)) }

func (t trialTable) join(other trialTable) trialTable {
	t.training = slices.Concat(t.training, other.training)
	t.test = slices.Concat(t.test, other.test)
	return t
}

func (t trialTable) reversed() trialTable {
	t.training = slices.Clone(t.training)
	slices.Reverse(t.training)
	return t
}

// thinned keeps at most so many training patients, and as large a share of the test patients. A patient with each value stays.
func (t trialTable) thinned(most int) trialTable {
	if len(t.training) <= most {
		return t
	}

	var first []int
	for _, holders := range t.holders() {
		first = append(first, holders[0])
	}
	t.test, _ = choose(t.test, nil, (len(t.test)*most+len(t.training)-1)/len(t.training))
	t.training, _ = choose(t.training, first, most)
	return t
}

// split divides the patients into a probe and the rest. The probe takes a patient with each value in turn, from the rarest on, so that
// its proportions differ from the table's. It leaves half of a value's patients to the rest, where a class weight would otherwise be
// infinite, or an imputation unseen.
func (t trialTable) split() (probe, rest trialTable) {
	size := min(maxProbePatients, len(t.training)/3)
	values := t.holders()

	var preferred []int
	for turn := range size {
		for _, holders := range values {
			if turn < len(holders)/2 {
				preferred = append(preferred, holders[turn])
			}
		}
	}

	probe = t
	rest = t
	probe.training, rest.training = choose(t.training, preferred, size)
	probe.test, rest.test = choose(t.test, nil, (len(t.test)*size+len(t.training)-1)/len(t.training))
	return probe, rest
}

// choose returns so many patients and the others, both in their order. It takes those with the preferred indices first, and then evenly
// spaced ones, since a table may be sorted.
func choose(patients []trialPatient, preferred []int, size int) (chosen, others []trialPatient) {
	candidates := slices.Clone(preferred)
	for i := range size {
		candidates = append(candidates, i*len(patients)/size)
	}

	isChosen := map[int]bool{}
	for _, i := range candidates {
		if len(isChosen) < size {
			isChosen[i] = true
		}
	}
	for i, patient := range patients {
		if isChosen[i] {
			chosen = append(chosen, patient)
		} else {
			others = append(others, patient)
		}
	}
	return chosen, others
}

// cell is a value in a column.
type cell struct {
	column int
	text   string
}

// holders returns the indices of the training patients who have each level, and each column's missing value, from the rarest on.
func (t trialTable) holders() (all [][]int) {
	indexOf := map[cell]int{}
	for patient, rows := range t.training {
		for column, text := range rows[0] {
			if text != "" && t.levels[t.header[column]] == nil {
				continue
			}

			c := cell{column, text}
			if _, seen := indexOf[c]; !seen {
				indexOf[c] = len(all)
				all = append(all, nil)
			}
			all[indexOf[c]] = append(all[indexOf[c]], patient)
		}
	}

	slices.SortStableFunc(all, func(a, b []int) int { return len(a) - len(b) })
	return all
}

// absentLevels returns the levels of the dictionary that no training row has, by column.
func (t trialTable) absentLevels() map[int][]string {
	rows := slices.Concat(t.training...)
	absent := map[int][]string{}
	for column, name := range t.header {
		for _, level := range t.levels[name] {
			if !slices.ContainsFunc(rows, func(row []string) bool { return row[column] == level }) {
				absent[column] = append(absent[column], level)
			}
		}
	}
	return absent
}

// withLevels turns up to half of the training patients into invented ones, who have these levels. A program that numbers the levels of
// its own rows then numbers them as other hospitals do. The patients keep their other values and their rows, which a program may expect
// in some form.
func (t trialTable) withLevels(levels map[int][]string) trialTable {
	t.training = slices.Clone(t.training)
	for _, column := range slices.Sorted(maps.Keys(levels)) {
		for i, level := range levels[column][:min(len(levels[column]), len(t.training)/2)] {
			at := len(t.training) - 1 - i
			t.training[at] = t.training[at].with(column, level)
		}
	}
	return t
}

// fewValued returns two values of each column that a program may treat as a category: a patient has one value in it, and it has levels
// or few distinct values.
func (t trialTable) fewValued() map[int][2]string {
	pairs := map[int][2]string{}
	for column, name := range t.header {
		var values []string
		isCategory := true
		for _, rows := range t.training {
			value := rows[0][column]
			if value != "" && !slices.Contains(values, value) {
				values = append(values, value)
			}

			varies := slices.ContainsFunc(rows, func(row []string) bool { return row[column] != value })
			if t.levels[name] == nil && (varies || len(values) > min(maxCodes, len(t.training)/3)) {
				isCategory = false
				break
			}
		}
		if isCategory && len(values) >= 2 {
			pairs[column] = [2]string(values)
		}
	}
	return pairs
}

// withUniformGroups turns up to half of the training patients into two groups, of which each has one of the two values in every column.
// However a program numbers these values in the whole table, one of them gets another number in its group alone. The groups are
// returned as tables with the given test patients.
func (t trialTable) withUniformGroups(pairs map[int][2]string, test []trialPatient) (_ trialTable, groups []trialTable) {
	size := min(maxGroupPatients, len(t.training)/4)
	if len(pairs) == 0 || size == 0 {
		return t, nil
	}

	t.training = slices.Clone(t.training)
	for side := range 2 {
		members := t.training[side*size:][:size]
		for i := range members {
			for column, values := range pairs {
				members[i] = members[i].with(column, values[side])
			}
		}
		groups = append(groups, trialTable{header: t.header, levels: t.levels, training: members, test: test})
	}
	return t, groups
}

// with returns a copy of the patient who has that value in all rows.
func (p trialPatient) with(column int, value string) (invented trialPatient) {
	for _, row := range p {
		row = slices.Clone(row)
		row[column] = value
		invented = append(invented, row)
	}
	return invented
}
