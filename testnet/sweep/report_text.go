package sweep

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"consilium/internal/base/htmlpage"
	"consilium/internal/base/words"
	"consilium/node/trainer"
	"consilium/node/trainer/footprint"
	"consilium/protocol"
)

// leftOut says what a simulated run does not count.
const leftOut = "Sums are computed by the real protocol; only Paillier is replaced, by a stand-in with its sizes and rules. " +
	"Times leave out cryptography and the disk. Bytes leave out libp2p's framing and upkeep, and the model that a returning hospital fetches."

// leftOutOnNodes is leftOut for real nodes.
const leftOutOnNodes = "Real nodes ran on a simulated network, in virtual time. Times leave out cryptography and the disk."

// processorNote explains the column of a sweep that compares schemes.
var processorNote = fmt.Sprintf("The processor time is an estimate, not a measurement, and is not part of the duration. It is what one "+
	"hospital computes for all sums of a run, without training, with a Paillier key of %d bits, on a server like the machine that ran the sweep.",
	footprint.UsualKeyBits)

// minRunsForPercentile is the smallest sample that reaches the 95th percentile with 95 % confidence: 1 − 0.95⁵⁹ > 0.95.
const minRunsForPercentile = 59

// Brief returns the conclusion, the main columns and every warning.
func (r *Report) Brief() string {
	if len(r.runs) == 0 {
		return r.Text()
	}

	simulated := "Times are simulated."
	if !r.runs[0].OnNodes && slices.ContainsFunc(r.settings(), func(s Setting) bool { return s.Scheme == protocol.SchemePaillier }) {
		simulated = "Times are simulated, and Paillier is a stand-in."
	}
	table := strings.TrimSuffix(aligned(r.summary(true)), "\n")
	return strings.Join(slices.Concat(r.conclusion(), []string{"", table}, r.warnings(true), []string{simulated, ""}), "\n")
}

// Text returns the whole report for a terminal. A sweep of a single rate plans a study, and also gets the time without a quorum.
func (r *Report) Text() string {
	var b strings.Builder
	if len(r.runs) == 0 {
		return "This shard has no run.\n"
	}

	fmt.Fprintf(&b, "%s\n\n", strings.Join(r.conclusion(), "\n"))
	fmt.Fprintf(&b, "%s\n\n%s\n", r.introduction(), aligned(r.summary(false)))
	b.WriteString(r.describeAlone())
	if len(r.sweptRates()) == 1 {
		fmt.Fprintf(&b, "%s\n%s\n", aligned(r.durationTable()), aligned(r.quorumTable()))
	}
	if t := r.timeTable(); t.Rows != nil {
		fmt.Fprintf(&b, "%s:\n%s\n", t.Name, aligned(t))
	}
	for _, note := range r.notes() {
		fmt.Fprintf(&b, "%s\n", note)
	}
	return b.String()
}

// describeAlone returns a paragraph that shows whether joining has helped, or "" if the sweep has no baselines.
func (r *Report) describeAlone() string {
	for _, metric := range r.metrics() {
		if _, best, median := r.baselineLevels(metric); len(best) > 0 {
			return fmt.Sprintf("Training alone, the best hospital reaches a mean %s of %s, and the median one %s.\n\n", metric,
				formatScore(best.mean()), formatScore(median.mean()))
		}
	}
	return ""
}

func (r *Report) introduction() string {
	text := r.describeVariants() + " " + r.runs[0].Setting.Assumptions
	if r.compares() {
		text += " At each rate, all rows have the same absences."
	}
	return text
}

// head returns the head of a table whose rows begin as [group.row] does.
func (r *Report) head(columns ...string) []string {
	head := []string{"away"}
	if r.comparesSchemes() {
		head = append(head, "scheme")
	}
	if r.anyChoice().Dropouts != nil {
		head = append(head, "tolerated dropouts")
	}
	return append(head, columns...)
}

// row returns a row of a table that begins with the group's rate and variant.
func (g group) row(cells ...string) []string {
	row := []string{percent(g.away)}
	_, chosen := g.choice.columns()
	for _, value := range chosen {
		row = append(row, fmt.Sprint(value))
	}
	return append(row, cells...)
}

// summary has a row for each rate and variant, which describes its finished runs. The brief one has fewer columns, and no spreads.
func (r *Report) summary(isBrief bool) htmlpage.Table {
	type column struct {
		head   string
		figure func(*Run) float64
		format func(sample) string
	}
	var columns []column
	add := func(head string, figure func(*Run) float64, whole, brief func(sample) string) {
		if !isBrief {
			columns = append(columns, column{head, figure, whole})
		} else if brief != nil {
			columns = append(columns, column{head, figure, brief})
		}
	}
	formatMean := func(s sample) string { return formatMetric(sample{}.with(s.mean())) }

	add("really away", (*Run).awayShare, formatShares, formatShares)
	for i, metric := range r.metrics() {
		switch {
		case i == 0:
			add(metric, overall(metric), formatMetric, formatMean)
			add("worst hospital", worstHospital(metric), formatMetric, nil)
		case metric == aucMetric:
			add("AUC", overall(metric), formatMetric, formatMean)
		case metric == concordanceMetric:
			add(metric, overall(metric), formatMetric, formatMean)
		}
	}
	add("in a sum", (*Run).InSum, formatHospitals, nil)
	add("paused", (*Run).Paused, formatShares, nil)
	if r.waitsForStart() {
		add("wait", startSeconds, formatMedianDuration, formatMedianDuration)
	}
	add("duration", seconds, formatDurations, formatMedianDuration)
	add("MB each", (*Run).MegabytesEach, func(s sample) string { return s.format(1, decimalsOf(s.mean(), 2), "") }, nil)
	if r.comparesSchemes() {
		add("processor time (estimate)", processorSeconds, formatEstimate, formatEstimate)
	}

	t := htmlpage.Table{Name: "Results by absence rate", Head: r.head("finished")}
	for _, c := range columns {
		t.Head = append(t.Head, c.head)
	}
	for _, g := range r.groups() {
		row := g.row(fmt.Sprintf("%d of %d", len(g.sample(seconds)), len(g.runs)))
		for _, c := range columns {
			row = append(row, c.format(g.sample(c.figure)))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// waitsForStart reports whether a proposed study would have waited before the first round of some run.
func (r *Report) waitsForStart() bool {
	return slices.ContainsFunc(r.runs, func(run *Run) bool { return run.StartWait > 0 })
}

func startSeconds(run *Run) float64 { return run.StartWait.Seconds() }

// formatHospitals writes a mean number of hospitals with enough decimals to tell it from a whole one, since "4.0" would hide an absence.
func formatHospitals(s sample) string {
	const maxDecimals = 4
	distance := math.Abs(s.mean() - math.Round(s.mean()))

	decimals := 1
	for distance > 1e-9 && distance < 0.51*math.Pow10(-decimals) && decimals < maxDecimals {
		decimals++
	}
	return s.format(1, decimals, "")
}

// quorumTable has the calculated share of the time without a quorum, for each number of tolerated dropouts and each rate.
func (r *Report) quorumTable() htmlpage.Table {
	t := htmlpage.Table{Name: "Time without a quorum", Head: []string{"tolerated dropouts"}}
	for _, away := range r.sweptRates() {
		t.Head = append(t.Head, "no quorum at "+percent(away))
	}

	// The shares depend on the rate alone, but a variant lists them only as far as its quorum allows.
	byRate := map[float64][]float64{}
	for _, run := range r.runs {
		if shares := run.Setting.WithoutQuorum; len(shares) > len(byRate[run.Away]) {
			byRate[run.Away] = shares
		}
	}

	const negligible = 1e-6
	settings := r.settings()
	for tolerated := range byRate[r.runs[0].Away] {
		row := []string{strconv.Itoa(tolerated)}
		simulated := slices.ContainsFunc(settings, func(s Setting) bool { return s.Tolerated == tolerated })
		if simulated {
			row[0] += " (simulated)"
		}

		matters := tolerated == 0 || simulated
		for _, away := range r.sweptRates() {
			shares := byRate[away]
			if tolerated >= len(shares) { // other shards have these runs
				row = append(row, "–")
				continue
			}
			row = append(row, formatProbability(shares[tolerated], negligible))
			matters = matters || shares[tolerated-1] >= negligible
		}
		if matters {
			t.Rows = append(t.Rows, row)
		}
	}
	return t
}

// durationTable answers how long a study will take.
func (r *Report) durationTable() htmlpage.Table {
	t := htmlpage.Table{Name: "Duration", Head: r.head("median duration", "95th percentile", "longest")}
	for _, g := range r.groups() {
		durations := g.sample(seconds)
		if len(durations) == 0 {
			t.Rows = append(t.Rows, g.row("–", "–", "–"))
			continue
		}

		percentile := words.Duration(durations.quantile(0.95))
		if len(durations) < len(g.runs) {
			percentile = "unknown: some runs were given up"
		} else if len(durations) < minRunsForPercentile {
			percentile = fmt.Sprintf("needs %d runs", minRunsForPercentile)
		}
		t.Rows = append(t.Rows, g.row(words.Duration(durations.quantile(0.5)), percentile, words.Duration(slices.Max(durations))))
	}
	return t
}

// timeTable divides the time of the finished runs into progress and the causes of pauses. It has a row for each rate with a pause.
func (r *Report) timeTable() htmlpage.Table {
	t := htmlpage.Table{
		Name: "Where the time went",
		Head: r.head("running", "waiting for a quorum", "in rounds that need more, or all", "for a hospital that holds shares"),
	}
	shown := prepares
	if slices.ContainsFunc(r.runs, func(run *Run) bool { return run.Waited[prepares] > 0 }) {
		t.Head = append(t.Head, "for all, before the first gradient")
		shown = causes
	}

	for _, g := range r.groups() {
		total := g.sample(seconds).mean()
		running := 1.0
		var cells []string
		for cause := range shown {
			share := g.sample(func(run *Run) float64 { return run.Waited[cause].Seconds() }).mean() / total
			running -= share
			cells = append(cells, fmt.Sprintf("%.1f %%", 100*share))
		}
		if running < 0.9995 { // else it rounds to 100 %
			t.Rows = append(t.Rows, append(g.row(fmt.Sprintf("%.1f %%", 100*running)), cells...))
		}
	}
	return t
}

// cautionNotes returns the cautions of all runs, each with the runs that it concerns.
func (r *Report) cautionNotes() (notes []string) {
	counts := map[string]int{}
	for _, run := range r.runs {
		for _, caution := range run.Cautions {
			counts[caution]++
		}
	}
	for _, caution := range slices.Sorted(maps.Keys(counts)) {
		runs := fmt.Sprintf("%d of %s", counts[caution], words.Count(len(r.runs), "run"))
		if counts[caution] < len(r.runs) && isWarning(caution) {
			runs += " (" + r.nameRunsWith(caution) + ")"
		}
		notes = append(notes, fmt.Sprintf("%s, for %s: %s.", headingOf(caution), runs, caution))
	}
	return notes
}

// maxNamedSeeds limits the seeds that a warning lists for one rate. runs.csv marks them all.
const maxNamedSeeds = 5

// nameRunsWith names the rates and seeds of the runs that have a caution: "seed 2 at 10 %; all seeds at 30 %".
func (r *Report) nameRunsWith(caution string) string {
	var parts []string
	for _, g := range r.groups() {
		var seeds []string
		for _, run := range g.runs {
			if slices.Contains(run.Cautions, caution) {
				seeds = append(seeds, fmt.Sprint(run.Seed))
			}
		}

		var which string
		switch n := len(seeds); {
		case n == 0:
			continue
		case n == 1:
			which = "seed " + seeds[0]
		case n == len(g.runs):
			which = "all seeds"
		case n > maxNamedSeeds:
			which = fmt.Sprintf("seeds %s and %d more", strings.Join(seeds[:maxNamedSeeds], ", "), n-maxNamedSeeds)
		default:
			which = "seeds " + words.And(seeds)
		}
		parts = append(parts, which+" at "+g.choice.qualify(percent(g.away)))
	}
	return strings.Join(parts, "; ")
}

// warnings name what has gone wrong, and say how the tables were read.
func (r *Report) warnings(isBrief bool) (notes []string) {
	if r.setAside != "" {
		notes = append(notes, r.setAside)
	}
	for _, g := range r.groups() {
		if i := slices.IndexFunc(g.runs, func(run *Run) bool { return !run.Finished }); i >= 0 {
			notes = append(notes, fmt.Sprintf("At %s, the row leaves out the runs that were given up, such as seed %d in %s.",
				g.choice.qualify(percent(g.away)), g.runs[i].Seed, g.runs[i].Why))
		}
	}

	for _, setting := range r.settings() {
		for _, warning := range setting.Warnings {
			if warning != trainer.SameExamples && !(isBrief && slices.Contains(setting.Routine, warning)) { // the conclusion has the former
				notes = words.Add(notes, r.qualifyBySeed(warning))
			}
		}
	}
	notes = append(notes, r.cautionNotes()...)
	notes = append(notes, r.stragglerNotes()...)

	warned := map[string]bool{}
	for _, run := range r.runs {
		for _, h := range run.Hospitals {
			if h.NoUpdate != "" && !warned[h.Name] {
				warned[h.Name] = true
				notes = append(notes, fmt.Sprintf("With seed %d, %s took part without an update: %s.", run.Seed, h.Name, h.NoUpdate))
			}
		}
	}
	return notes
}

// notes adds the explanations of the tables to the warnings.
func (r *Report) notes() []string {
	notes := r.warnings(false)
	legend := "Figures are means ± standard deviations over the seeds, and durations are medians with their range."
	if len(r.metrics()) > 0 {
		legend += " Models are scored at all hospitals, including the absent ones."
	}
	if len(r.runs) > len(r.groups()) && r.timeTable().Rows != nil {
		legend += ` In "paused", every run counts equally. "Where the time went" divides the total time, so long runs weigh more there.`
	}
	if r.waitsForStart() {
		legend += " A proposed study first waits until all are online at once, for up to its `wait`. The durations leave that out."
	}
	notes = append(notes, legend)

	if r.comparesSchemes() {
		notes = append(notes, processorNote)
	}
	if r.runs[0].OnNodes {
		return append(notes, leftOutOnNodes)
	}
	return append(notes, leftOut)
}

// qualifyBySeed names the first seed before one of its warnings, if other seeds have others in its place, as when they split a table.
func (r *Report) qualifyBySeed(warning string) string {
	first := r.runs[0]
	isNew := func(other string) bool { return !slices.Contains(first.Setting.Warnings, other) }
	for _, run := range r.of(first.choice).runs {
		if !isNew(warning) && !slices.Contains(run.Setting.Warnings, warning) && slices.ContainsFunc(run.Setting.Warnings, isNew) {
			return fmt.Sprintf("With seed %d only: %s", first.Seed, warning)
		}
	}
	return warning
}

// stragglerNotes names the hospitals that some run has left out of most sums although they were online for nearly as long as it
// ran without a pause.
func (r *Report) stragglerNotes() (notes []string) {
	var names []string
	for _, run := range r.runs {
		for i, h := range run.Hospitals {
			if h.NoUpdate == "" && run.share(h.Absences) < 0.1*(1-run.Paused()) && run.shareOfSums(protocol.Party(i+1)) < 0.5 {
				names = words.Add(names, h.Name)
			}
		}
	}
	if names == nil {
		return nil
	}
	return []string{fmt.Sprintf("In some runs, most sums lack %s despite few absences: the updates came after the others had finished, or after "+
		"deadlines.training. hospitals.csv has the figures.", words.And(names))}
}

func aligned(t htmlpage.Table) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, row := range slices.Insert(slices.Clone(t.Rows), 0, t.Head) {
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}
	w.Flush()
	return b.String()
}

// format writes the mean and, of several values, the standard deviation, both divided by scale.
func (s sample) format(scale float64, decimals int, unit string) string {
	switch len(s) {
	case 0:
		return "–"
	case 1:
		return fmt.Sprintf("%.*f%s", decimals, s.mean()/scale, unit)
	}
	return fmt.Sprintf("%.*f ± %.*f%s", decimals, s.mean()/scale, decimals, s.sd()/scale, unit)
}

// decimalsOf returns how many decimals give a number that many significant digits.
func decimalsOf(x float64, digits int) int {
	if x == 0 || math.IsNaN(x) {
		return 0
	}
	return max(0, digits-1-int(math.Floor(math.Log10(math.Abs(x)))))
}

// formatMetric writes three significant digits of the mean. A very large or small mean has an exponent, or it would fill the line.
func formatMetric(s sample) string {
	mean := s.mean()
	switch size := math.Abs(mean); {
	case len(s) == 0 || size == 0 || size >= 1e-6 && size < 1e9:
		return s.format(1, decimalsOf(mean, 3), "")
	case len(s) == 1:
		return fmt.Sprintf("%.3g", mean)
	}
	return fmt.Sprintf("%.3g ± %.2g", mean, s.sd())
}

// formatShares writes the mean alone, since most runs have no pause and a few have long ones.
func formatShares(s sample) string {
	return sample{}.with(s.mean()).format(0.01, min(decimalsOf(100*s.mean(), 2), 2), " %")
}

// formatDurations writes the median and the range. Durations are so skewed that their standard deviation can exceed their mean.
func formatDurations(s sample) string {
	if len(s) == 0 {
		return "–"
	}

	median := words.Duration(s.quantile(0.5))
	shortest := words.Duration(slices.Min(s))
	longest := words.Duration(slices.Max(s))
	if shortest == longest {
		return median
	}
	return fmt.Sprintf("%s (%s to %s)", median, shortest, longest)
}

func formatMedianDuration(s sample) string {
	switch {
	case len(s) == 0:
		return "–"
	case s.quantile(0.5) == 0:
		return "none"
	}
	return words.Duration(s.quantile(0.5))
}

// formatEstimate writes the mean of an estimated time, without the spread that would suggest a measurement.
func formatEstimate(s sample) string {
	if len(s) == 0 {
		return "–"
	}
	return "about " + footprint.Duration(s.mean())
}

// unitOf returns the unit in which words.Duration writes a number of seconds.
func unitOf(seconds float64) (scale float64, name string) {
	switch d := time.Duration(seconds * float64(time.Second)); {
	case d >= 48*time.Hour:
		return 24 * 3600, "days"
	case d >= 100*time.Minute:
		return 3600, "h"
	case d >= 100*time.Second:
		return 60, "min"
	}
	return 1, "s"
}

// formatProbability writes a percentage with at least two significant digits and one decimal.
func formatProbability(p, negligible float64) string {
	switch {
	case p == 0:
		return "0 %"
	case p < negligible:
		return "< " + percent(negligible)
	}
	return fmt.Sprintf("%.*f %%", max(1, decimalsOf(100*p, 2)), 100*p)
}

// percent writes a rate as it was given.
func percent(rate float64) string { return strconv.FormatFloat(100*rate, 'f', -1, 32) + " %" }
