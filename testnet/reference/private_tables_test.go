//go:build long

package reference_test

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// source is a public table, in the file centres/NAME.csv.xz below CONSILIUM_DATA.
type source struct {
	centre    string // the column that divides it
	hospitals string // its value for each, of which the first proposes
	without   string // later columns, identifiers and diagnosis codes; A..B stands for those from A to B
	patient   string // usually only a patient's first row is kept
}

var sources = map[string]source{
	"gusto":   {"regl", "15;12;1;3", "grpl grps", ""},
	"support": {"dzclass", "ARF/MOSF;COPD/CHF/Cirrhosis;Cancer;Coma", "death hospdead slos d.time charges..avtisst dnr dnrday sfdm2", ""},
	"nmes":    {"region", "midwest;other;northeast;west", "rownames", ""},
	"ebmt":    {"year", "1995-1998;1990-1994;1985-1989", "rownames..srv.s", ""},
	"ist":     {"COUNTRY", "POLA;SWIT;NETH;SWED", "HOSPNUM RDATE DASP14..NCB14", ""},
	"diabetes": {
		"medical_specialty", "Cardiology;InternalMedicine;Surgery-General;Nephrology", "encounter_id patient_nbr diag_1..diag_3", "patient_nbr",
	},
	"nhanes": {"SDMVSTRA", "91;75;76;101", "ID DiabetesAge Gender", ""},
	"covid": {
		"clinic_name", "emergency dept;oncology day hosp;picu;care ntwk", "rownames..fake_last_name ct_result rec_ver_tat", "subject_id",
	},
}

// task is an outcome of a source.
type task struct {
	source, outcome string
	event           string // a pattern; "" for a number
	known           string // a pattern of the outcomes that count; "" for all
}

func (k task) String() string { return k.source + ":" + k.outcome }

// The method's constants were tuned on the first nine.
var binaryTasks = []task{
	{"gusto", "day30", "1", ""}, {"gusto", "pmi", "yes", ""}, {"gusto", "htn", "1", ""},
	{"support", "hospdead", "1", ""}, {"support", "diabetes", "1", ""},
	{"nmes", "health", "poor", ""}, {"nmes", "hospital", "[1-9]", ""}, {"nmes", "insurance", "yes", ""}, {"ebmt", "srv.s", "1", ""},
	{"ist", "FDEAD", "Y", "[YN]"}, {"ist", "RATRIAL", "Y", ""},
	{"diabetes", "readmitted", "[<>]30", ""}, {"diabetes", "A1Cresult", "None", ""},
	{"nhanes", "Diabetes", "Yes", ""}, {"covid", "result", "positive", "positive|negative"}, {"covid", "orderset", "1", ""},
}

var longTailedTasks = []task{{"nmes", "visits", "", ""}, {"support", "slos", "", ""}, {"support", "totcst", "", ""}}

// cohort has the cells of each hospital's patients. The outcome comes last, and is called y.
type cohort struct {
	header    []string
	hospitals [][][]string
}

func matches(pattern, text string) bool {
	return regexp.MustCompile("^(?:" + pattern + ")$").MatchString(text)
}

func readCells(t *testing.T, text []byte) (header []string, rows [][]string) {
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	require.NoError(t, err)
	for _, row := range rows {
		for j, cell := range row {
			if row[j] = strings.TrimSpace(cell); row[j] == "NA" || row[j] == "?" {
				row[j] = ""
			}
		}
	}
	return rows[0], rows[1:]
}

func (k task) read(t *testing.T) cohort { return k.readRows(t, false) }

// readRows keeps a patient's further rows on request, and then the patients' column. It also keeps the named columns.
func (k task) readRows(t *testing.T, keepsAll bool, kept ...string) (c cohort) {
	file := filepath.Join(os.Getenv("CONSILIUM_DATA"), "centres", k.source+".csv.xz")
	if _, err := os.Stat(file); err != nil {
		t.Skipf("no real table here: docs/reference/performance.md names the source of %s", file)
	}
	text, err := exec.Command("xz", "--decompress", "--stdout", file).Output()
	require.NoError(t, err)
	header, rows := readCells(t, text)

	s := sources[k.source]
	outcome, centre, patient := slices.Index(header, k.outcome), slices.Index(header, s.centre), slices.Index(header, s.patient)
	isInput := func(j int) bool {
		return j != outcome && j != centre && header[j] != "" && !slices.ContainsFunc(strings.Fields(s.without), func(names string) bool {
			first, last, _ := strings.Cut(names, "..")
			return j >= slices.Index(header, first) && j <= slices.Index(header, cmp.Or(last, first))
		})
	}
	var inputs []int
	for j, name := range header {
		if isInput(j) || slices.Contains(kept, name) || keepsAll && s.patient != "" && j == patient {
			inputs = append(inputs, j)
			c.header = append(c.header, name)
		}
	}
	c.header = append(c.header, "y")

	centres := strings.Split(s.hospitals, ";")
	c.hospitals = make([][][]string, len(centres))
	seen := map[string]bool{}
	for _, row := range rows {
		if s.patient != "" && !keepsAll {
			if seen[row[patient]] {
				continue
			}
			seen[row[patient]] = true
		}
		h, y := slices.Index(centres, row[centre]), row[outcome]
		if h < 0 || !matches(cmp.Or(k.known, ".+"), y) {
			continue
		}
		if k.event != "" {
			y = map[bool]string{false: "no", true: "yes"}[matches(k.event, y)]
		}

		var cells []string
		for _, j := range inputs {
			cells = append(cells, row[j])
		}
		c.hospitals[h] = append(c.hospitals[h], append(cells, y))
	}
	return c
}

// readmeCohort deals the patients of the README's first demo to four hospitals.
func readmeCohort(t *testing.T) cohort {
	text, err := os.ReadFile("../../examples/dropouts/patients.csv")
	require.NoError(t, err)
	header, rows := readCells(t, text)

	outcome := slices.Index(header, "readmitted")
	c := cohort{header: append(slices.Delete(header, outcome, outcome+1), "y"), hospitals: make([][][]string, 4)}
	for i, row := range rows {
		y := row[outcome]
		c.hospitals[i%4] = append(c.hospitals[i%4], append(slices.Delete(row, outcome, outcome+1), y))
	}
	return c
}
