package curve

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"html/template"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

// Files in the results of a training.
const (
	JointFile  = "curve.csv"
	OwnFile    = "here.csv"
	ReportFile = "training.json"
	PageFile   = "report.html"
)

// FileOf returns the name that a file has for the i-th of a study's trainings. The first has the plain name, and any other adds
// the number of its question, as in curve-3.csv.
func FileOf(name string, reports []Report, i int) string {
	if i == 0 {
		return name
	}
	extension := filepath.Ext(name)
	return fmt.Sprintf("%s-%d%s", strings.TrimSuffix(name, extension), reports[i].Question, extension)
}

// Write writes the curves of a study's trainings into a folder: as CSV, as JSON and as a page.
func Write(folder, study string, reports []Report) error {
	return WriteWithPreface(folder, study, "", reports)
}

// WriteWithPreface is Write with a section of the caller's at the top of the page.
func WriteWithPreface(folder, study string, preface template.HTML, reports []Report) error {
	if len(reports) == 0 {
		return nil
	}

	text, err := json.Marshal(reports)
	if err != nil {
		return err
	}
	page, err := render(standalone, study, preface, reports)
	if err != nil {
		return err
	}

	var files []durable.File
	add := func(name string, data []byte) {
		files = append(files, durable.File{Name: filepath.Join(folder, name), Data: data})
	}
	for i, r := range reports {
		add(FileOf(JointFile, reports, i), r.csv([]Own{{Points: r.Points}}, r.Estimated...))
		add(FileOf(OwnFile, reports, i), r.csv(r.Own, r.Estimated...))
	}
	add(PageFile, page)
	add(ReportFile, append(text, '\n'))
	return durable.WriteFiles(0o600, files...)
}

// Read returns the reports that Write has put into a folder, or nil if there are none.
func Read(folder string) (reports []Report, err error) {
	file := filepath.Join(folder, ReportFile)
	text, err := durable.ReadFile(file)
	if text == nil || err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &reports); err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	return reports, nil
}

var countColumns = []string{"tested", "examples", "hospitals", "shortened"}

// csv writes curves with a row for each round. Several curves are told apart by a last column. What was not measured is empty.
// Estimated metrics follow the counts, which thus have the same places with and without them.
func (r Report) csv(curves []Own, estimated ...string) []byte {
	head := []string{"round"}
	for _, name := range r.Metrics {
		if name == "round" || name == "hospital" || slices.Contains(countColumns, name) {
			name = "metric." + name
		}
		head = append(head, words.Cell(words.Printable(name)))
	}
	head = slices.Concat(head, countColumns, estimated)
	if len(curves) > 1 {
		head = append(head, "hospital")
	}

	var out bytes.Buffer
	w := csv.NewWriter(&out)
	_ = w.Write(head) // into memory
	for _, c := range curves {
		for _, p := range c.Points {
			cells := slices.Concat([]string{strconv.Itoa(p.Round)}, p.metricCells(r.Metrics), p.countCells(), p.metricCells(estimated))
			_ = w.Write(append(cells, c.Hospital)[:len(head)]) // cuts off the hospital if it has no column
		}
	}
	w.Flush()
	return out.Bytes()
}

func (p Point) metricCells(names []string) (cells []string) {
	for _, name := range names {
		if value, measured := p.Metrics[name]; measured {
			cells = append(cells, strconv.FormatFloat(value, 'g', -1, 64))
		} else {
			cells = append(cells, "")
		}
	}
	return cells
}

func (p Point) countCells() []string {
	count := func(n int, known bool) string {
		if !known {
			return ""
		}
		return strconv.Itoa(n)
	}
	trained := p.Hospitals > 0
	return []string{count(p.Tested, p.Tested > 0), count(p.Examples, trained), count(p.Hospitals, trained), count(p.Shortened, trained)}
}
