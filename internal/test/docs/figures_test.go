package docs

import (
	"errors"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"consilium/internal/base/figure"
	"consilium/internal/test/golden"
	"consilium/internal/test/require"
)

// drawings are the figures of docs/reference/performance.md: which metric of which benchmark's
// output, over what, and with what fixed. Run with -update to draw them anew.
var drawings = []struct {
	file      string
	table     string
	title     string
	y         string
	unit      string // of the benchmark's metric
	hospitals int
	values    int // 0 for what varies
}{
	{"sent-values", "work", "What a hospital sends in a round, 10 hospitals", "megabytes", "MB-sent", 10, 0},
	{"sent-hospitals", "work", "What a hospital sends in a round, 100,000 values", "megabytes", "MB-sent", 0, 100_000},
	{"rounds-values", "rounds", "A round over 100 Mbit/s and 20 ms one way, 10 hospitals", "seconds", "virtual-s", 10, 0},
	{"rounds-hospitals", "rounds", "A round over 100 Mbit/s and 20 ms one way, 10,000 values", "seconds", "virtual-s", 0, 10_000},
}

// Dashed is what lies on another.
var schemes = []struct {
	name  string
	title string
	style figure.Style
}{
	{"shamir", "shamir", figure.Solid}, {"packed", "shamir, packed", figure.Solid}, {"masked", "masked, 32 bits", figure.Solid},
	{"masked64", "masked, 64 bits", figure.Dashed}, {"paillier", "paillier, 2048 bits", figure.Solid},
}

func TestFigures(t *testing.T) {
	for _, d := range drawings {
		rows := benchmarked(t, d.table, d.unit)
		f := figure.Figure{Title: d.title, X: "values in an update", Y: d.y, LogX: true, LogY: true}
		if d.hospitals == 0 {
			f.X = "hospitals"
		}
		for colour, s := range schemes {
			c := figure.Curve{Name: s.title, Colour: colour + 1, Style: s.style}
			for _, r := range rows {
				if r.scheme != s.name || d.hospitals > 0 && r.hospitals != d.hospitals || d.values > 0 && r.values != d.values {
					continue
				}
				x := r.hospitals
				if d.hospitals > 0 {
					x = r.values
				}
				c.X, c.Y = append(c.X, float64(x)), append(c.Y, r.found)
			}
			if len(c.X) > 1 {
				f.Curves = append(f.Curves, c)
			}
		}
		svg, err := f.SVG()
		require.NoError(t, err)
		golden.Compare(t, filepath.Join(root, "docs", "figures", d.file+".svg"), string(svg))
	}
}

type benchmark struct {
	scheme    string
	hospitals int
	values    int
	found     float64
}

var benchmarkLine = regexp.MustCompile(`(?m)^Benchmark\w+/(\w+)/n=(\d+)/d=(\d+)\S*(\s.*)$`)

// benchmarked reads one metric of what `go test -bench` printed.
func benchmarked(t *testing.T, table, unit string) (rows []benchmark) {
	t.Helper()
	metric := regexp.MustCompile(`\s(\S+) ` + unit + `(\s|$)`)
	for _, line := range benchmarkLine.FindAllStringSubmatch(read(t, filepath.Join(root, "docs", "figures", table+".txt")), -1) {
		r := benchmark{scheme: line[1]}
		var errs [3]error
		r.hospitals, errs[0] = strconv.Atoi(line[2])
		r.values, errs[1] = strconv.Atoi(line[3])
		if value := metric.FindStringSubmatch(line[4]); value != nil {
			r.found, errs[2] = strconv.ParseFloat(value[1], 64)
			rows = append(rows, r)
		}
		require.NoError(t, errors.Join(errs[:]...))
	}
	return rows
}
