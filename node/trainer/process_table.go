package trainer

import "consilium/model/table"

// tableLayout describes the rows that a program gets. Its fields are part of the frame start.
type tableLayout struct {
	// Levels lists the levels of each category in the order of the dictionary. A label's number is its index, which is the same at
	// every hospital, whichever classes occur there.
	Levels map[string][]string `json:"levels,omitempty"`
	// Ranges has the dictionary's range of each number.
	Ranges map[string][2]float64 `json:"ranges,omitempty"`
	// Files names the variables whose cells are absolute paths.
	Files []string `json:"files,omitempty"`
	// Test has a character for each row: 1 for a test row, 0 for a training row.
	Test string `json:"test,omitempty"`
	// Patients has a serial number for each row, equal in the rows of one patient. It is nil if no column identifies patients.
	Patients []int `json:"patients,omitempty"`
}

// SetTable hands variables of a table to the program. test marks the test rows, and is nil for a prediction.
func (cfg *Config) SetTable(t *table.Table, variables []string, test []bool) {
	cfg.table = t
	cfg.variables = variables
	cfg.Rows = t.CSV(variables)
	cfg.layout = tableLayout{Levels: map[string][]string{}, Ranges: map[string][2]float64{}}
	for _, name := range variables {
		switch v := t.Dictionary.Find(name); {
		case v.Text: // it stays as it is
		case v.File != nil:
			cfg.layout.Files = append(cfg.layout.Files, name)
		case v.Levels != nil:
			cfg.layout.Levels[name] = v.Levels
		case !v.Date:
			cfg.layout.Ranges[name] = v.Range
		}
	}

	marks := make([]byte, len(test))
	for row, tested := range test {
		marks[row] = '0'
		if tested {
			marks[row] = '1'
		}
	}
	cfg.layout.Test = string(marks)
	cfg.layout.Patients = serialNumbers(t.Subjects)
}

// serialNumbers numbers the distinct values in the order in which they first appear.
func serialNumbers(values []uint64) (serials []int) {
	serialOf := map[uint64]int{}
	for _, value := range values {
		if _, seen := serialOf[value]; !seen {
			serialOf[value] = len(serialOf)
		}
		serials = append(serials, serialOf[value])
	}
	return serials
}
