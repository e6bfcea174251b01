package sweep

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/protocol"
)

// records is a table that is written both as CSV and as JSON. A figure that is NaN is an empty cell, or null.
type records struct {
	columns []string
	rows    [][]any
}

// tables returns the three tables of a sweep by their names. Their columns are a contract of the command line.
func (r *Report) tables() map[string]records {
	// The column loss is always there.
	metrics := slices.DeleteFunc(r.metrics(), func(name string) bool { return name == lossMetric })
	metrics = slices.Insert(metrics, 0, lossMetric)
	compared, _ := r.anyChoice().columns()
	var estimated []string
	if r.comparesSchemes() {
		estimated = []string{processorColumn}
	}
	headings := metricHeadings(metrics, slices.Concat(runColumns, roundColumns, hospitalColumns, compared, estimated))

	runs := records{columns: slices.Concat(afterRate(runColumns, compared), estimated, headings)}
	for _, name := range headings {
		runs.columns = append(runs.columns, worstPrefix+name)
	}
	runs.columns = append(runs.columns, warningsHeading(runs.columns))
	rounds := records{columns: slices.Concat(afterRate(roundColumns, compared), headings)}
	hospitals := records{columns: slices.Concat(afterRate(hospitalColumns, compared), headings)}

	for _, run := range r.runs {
		runs.add(run.choice, run.row(metrics))
		rounds.add(run.choice, run.roundRows(metrics)...)
		hospitals.add(run.choice, run.hospitalRows(metrics)...)
	}
	return map[string]records{"runs": runs, "rounds": rounds, "hospitals": hospitals}
}

// add appends rows that begin with their rate, after which it inserts the cells of their variant.
func (t *records) add(c Choice, rows ...[]any) {
	_, cells := c.columns()
	for _, row := range rows {
		t.rows = append(t.rows, afterRate(row, cells))
	}
}

// afterRate returns a row or a head with more columns after its first.
func afterRate[T any](row, more []T) []T { return slices.Concat(row[:1], more, row[1:]) }

const (
	worstPrefix     = "worst_"
	processorColumn = "estimated_processor_seconds"
)

// warningsHeading returns the name of the last column of the runs. A metric of that name keeps its own.
func warningsHeading(taken []string) string {
	name := "warnings"
	for slices.Contains(taken, name) {
		name = "run_" + name
	}
	return name
}

// metricHeadings returns a distinct column name for each metric. One that would repeat a column that is taken gets the prefix metric_.
func metricHeadings(metrics, taken []string) (headings []string) {
	for _, name := range metrics {
		for slices.Contains(taken, words.Cell(name)) || slices.Contains(taken, worstPrefix+name) {
			name = "metric_" + name
		}
		taken = append(taken, words.Cell(name), worstPrefix+name)
		headings = append(headings, name)
	}
	return headings
}

var runColumns = []string{"away", "seed", "finished", "seconds", "paused", "in_sum", "mb_each", "rounds", "repeated", "kept_round"}

func (r *Run) row(metrics []string) []any {
	repeated := 0
	for _, round := range r.Rounds {
		if round.Repeated {
			repeated++
		}
	}
	kept := math.NaN()
	if r.Scores != nil {
		kept = float64(r.Scores.Round)
	}

	row := []any{r.Away, r.Seed, r.Finished, seconds(r), r.Paused(), r.InSum(), r.MegabytesEach(), len(r.Rounds), repeated, kept}
	if r.choice.Scheme != "" {
		row = append(row, r.Processor)
	}
	for _, name := range metrics {
		row = append(row, overall(name)(r))
	}
	for _, name := range metrics {
		row = append(row, worstHospital(name)(r))
	}

	warnings := slices.DeleteFunc(slices.Clone(r.Cautions), func(caution string) bool { return !isWarning(caution) })
	return append(row, strings.Join(warnings, "; "))
}

var roundColumns = []string{"away", "seed", "round", "step", "training_round", "start", "seconds", "repeated", "in_sum", "missing"}

func (r *Run) roundRows(metrics []string) (rows [][]any) {
	var start time.Duration
	for number, round := range r.Rounds {
		var missing []string
		for i, h := range r.Hospitals {
			if !slices.Contains(round.Included, protocol.Party(i+1)) {
				missing = append(missing, h.Name)
			}
		}

		row := []any{r.Away, r.Seed, number, round.Step, round.Trains, start.Seconds(), (round.End - start).Seconds(), round.Repeated,
			len(round.Included), strings.Join(missing, " ")}
		rows = append(rows, round.Metrics.appendTo(row, metrics))
		start = round.End
	}
	return rows
}

var hospitalColumns = []string{"away", "seed", "hospital", "offline", "absences", "in_sums", "mb", "tested"}

func (r *Run) hospitalRows(metrics []string) (rows [][]any) {
	for i, h := range r.Hospitals {
		var own Metrics
		tested := math.NaN()
		if r.Scores != nil {
			own = r.Scores.Hospitals[i]
			tested = float64(r.Scores.Tested[i])
		}

		row := []any{r.Away, r.Seed, h.Name, r.share(h.Absences), len(h.Absences), r.shareOfSums(protocol.Party(i + 1)),
			float64(h.Bytes) / 1e6, tested}
		rows = append(rows, own.appendTo(row, metrics))
	}
	return rows
}

func (m Metrics) appendTo(row []any, names []string) []any {
	for _, name := range names {
		row = append(row, m.value(name))
	}
	return row
}

func (t records) csv() []byte {
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	var head []string
	for _, name := range t.columns {
		head = append(head, words.Cell(name))
	}
	_ = w.Write(head) // a buffer takes everything

	for _, row := range t.rows {
		cells := make([]string, len(row))
		for i, value := range row {
			if x, isFloat := value.(float64); !isFloat {
				cells[i] = words.Cell(fmt.Sprint(value))
			} else if !math.IsNaN(x) {
				cells[i] = strconv.FormatFloat(x, 'f', -1, 64)
			}
		}
		_ = w.Write(cells)
	}
	w.Flush()
	return out.Bytes()
}

func (t records) objects() []map[string]any {
	objects := []map[string]any{}
	for _, row := range t.rows {
		object := map[string]any{}
		for i, value := range row {
			if x, isFloat := value.(float64); isFloat && math.IsNaN(x) {
				value = nil
			}
			object[t.columns[i]] = value
		}
		objects = append(objects, object)
	}
	return objects
}

// MarshalJSON returns the rows of the CSV files, and a summary of each rate and variant.
func (r *Report) MarshalJSON() ([]byte, error) {
	compared, _ := r.anyChoice().columns()
	columns := []string{"away", "runs", "finished", "median_seconds", "p95_seconds", "tolerated", "without_quorum"}
	rates := records{columns: afterRate(columns, compared)}
	for _, g := range r.groups() {
		durations := g.sample(seconds)
		median := math.NaN()
		p95 := math.NaN()
		if len(durations) > 0 {
			median = durations.quantile(0.5)
			p95 = durations.quantile(0.95)
		}
		setting := g.runs[0].Setting
		rates.add(g.choice, []any{g.away, len(g.runs), len(durations), median, p95, setting.Tolerated, setting.WithoutQuorum})
	}

	document := map[string]any{"planned": r.Planned, "done": r.Done, "reused": r.Reused, "rates": rates.objects()}
	if len(r.runs) > 0 {
		document["notes"] = r.notes()
	}
	for name, t := range r.tables() {
		document[name] = t.objects()
	}
	return json.Marshal(document)
}
