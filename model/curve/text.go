package curve

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"text/tabwriter"

	"consilium/internal/base/words"
)

// maxRuns limits the runs of rounds that one sentence lists.
const maxRuns = 4

// Text describes the training for a terminal: how it ended, the figures of its model, and who was missing.
func (r Report) Text() string {
	r = r.forTerminal()

	var b strings.Builder
	b.WriteString(strings.Join(r.summary(), " ") + "\n")
	if !r.belowAnswer {
		b.WriteString(r.omissionsText())
		for _, sentence := range r.Benefit() {
			b.WriteString(sentence + "\n")
		}
	}

	if caption, rows := r.figures(); rows != nil {
		writeTable(&b, caption, rows)
	}
	if t := r.groupTable(); t != nil {
		writeTable(&b, t.Caption, slices.Insert(t.Rows, 0, append([]string{""}, t.Head...)))
		if t.Note != "" {
			b.WriteString(t.Note + "\n")
		}
	}
	if t := r.cutoffTable(); t != nil {
		writeTable(&b, t.Caption, slices.Insert(t.Rows, 0, append([]string{""}, t.Head...)))
	}
	if !r.belowAnswer {
		b.WriteString(r.otherText())
	}

	if remarks := slices.Concat(r.cautions(), r.attendance()); remarks != nil {
		b.WriteString("\n" + strings.Join(remarks, "\n") + "\n")
	}
	return printable(b.String())
}

// BelowAnswer returns the report of an nnet for printing below its answer, which has a note. Its Text leaves out what that answer says: how
// the round was chosen, the Omissions, the AUC with its limits, the Benefit, and the flaws. The other model's table moves to the Details.
func (r Report) BelowAnswer(note string) Report {
	r.belowAnswer = true
	if r.comparison() == nil { // which needs the joint AUC beside its own
		r.Final = nil
	}
	r.AUC = nil

	// A stored answer and a stored report have these only as sentences.
	r.Warnings = slices.DeleteFunc(slices.Clone(r.Warnings), func(warning string) bool { return strings.Contains(note, warning) })
	return r
}

// Brief returns the lines of a short summary that the report of an nnet supplies: whether joining has helped, and then the absences and
// cautions. note is as in [Report.BelowAnswer]. A rehearsal's summary hasFigures of its own, which lack no hospital.
func (r Report) Brief(note string, hasFigures bool) (benefit, cautions []string) {
	r.isBrief = true
	benefit, cautions = r.Benefit(), r.Omissions()
	if hasFigures { // the omissions of the test come last
		cautions = cautions[:len(cautions)-len(r.testOmissions())]
	}

	r = r.BelowAnswer(note).forTerminal()
	r.ScoreGroups = 0 // the summary has no thresholds whose absence needs a reason
	cautions = slices.Concat(r.attendance(), cautions, r.cautions())
	for i, sentence := range cautions {
		cautions[i] = words.Printable(sentence)
	}
	return benefit, cautions
}

// TextSince returns what Text adds to that of an earlier report of the same training: further columns of figures, and further cautions.
func (r Report) TextSince(earlier Report) string {
	var b strings.Builder
	_, shown := earlier.figures()
	if caption, rows := r.figures(); !slices.EqualFunc(rows, shown, slices.Equal) {
		writeTable(&b, caption, rows)
		b.WriteString("\n")
	}

	for _, sentence := range r.cautions() {
		if !slices.Contains(earlier.cautions(), sentence) {
			b.WriteString(sentence + "\n")
		}
	}
	return printable(b.String())
}

// printable cleans each line, since the names of metrics and classes are another hospital's.
func printable(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = words.Printable(line)
	}
	return strings.Join(lines, "\n")
}

func writeTable(b *strings.Builder, caption string, rows [][]string) {
	fmt.Fprintf(b, "\n%s\n", caption)
	w := tabwriter.NewWriter(b, 0, 0, 3, ' ', 0)
	for _, row := range rows {
		fmt.Fprintf(w, "  %s\n", strings.Join(row, "\t"))
	}
	_ = w.Flush() // into memory
}

// summary says how far the training came, and which model is its result.
func (r Report) summary() []string {
	sentences := append(r.outcome(), r.JointNorms.describe()...)
	if r.Privacy != nil && !r.belowAnswer {
		sentences = append(sentences, r.Privacy.Sentence())
	}
	if r.Caution != "" {
		return append(sentences, r.Caution)
	}
	return sentences
}

func (r Report) outcome() []string {
	if r.isValidation() {
		return []string{"The model was evaluated, and not trained."}
	}

	var sentences []string
	switch r.End {
	case Running:
		sentences = append(sentences, fmt.Sprintf("The training has done %d of %d rounds.", r.Round(), r.Rounds))
	case Early:
		sentences = append(sentences, fmt.Sprintf("The training ended early, after round %d of %d, because the %s no longer improved.",
			r.Round(), r.Rounds, r.Rule.Metric))
	case Stopped:
		sentences = append(sentences, fmt.Sprintf("The training was stopped after round %d of %d.", r.Round(), r.Rounds))
	default:
		sentences = append(sentences, fmt.Sprintf("The training finished after %s.", words.Count(r.Round(), "round")))
		if r.MaySettle && r.Round() < r.Rounds && len(r.Unlearned) == 0 {
			sentences = append(sentences, fmt.Sprintf("Its loss had settled, so it did not need all %d.", r.Rounds))
		}
	}

	if r.belowAnswer {
		return sentences
	}
	if r.LastKept {
		return append(sentences, "Hospitals were missing from more than half of the tests, and from all recent ones.",
			"So the rounds cannot be compared, and the last model is kept.")
	}
	if !r.isChosen() {
		if r.End == Stopped {
			sentences = append(sentences, "The model of that round is kept.")
		}
		if r.End == Finished && r.Question == 0 && slices.Contains(r.Metrics, r.Rule.Metric) && r.Chosen == r.Round() {
			sentences = append(sentences, fmt.Sprintf("There is no joint %s to choose by, so the last model is kept.", r.Rule.Metric))
		}
		return sentences
	}

	if r.End == Running {
		return append(sentences, fmt.Sprintf("So far round %d is the best, judged by the %s.", r.Chosen, r.Rule.Metric))
	}
	if r.ByFullest {
		return append(sentences, fmt.Sprintf("The result is the model of round %d, the best by its %s of those that the most hospitals tested.",
			r.Chosen, r.Rule.Metric))
	}
	if r.Votes > 0 { // the curve may have a lower point, over other test examples
		return append(sentences, fmt.Sprintf("The result is the model of round %d, chosen by its %s and by the hospitals' votes.",
			r.Chosen, r.Rule.Metric))
	}
	return append(sentences, fmt.Sprintf("The result is the model of round %d, the best by its %s.", r.Chosen, r.Rule.Metric))
}

// isValidation reports whether the study has only evaluated a given model.
func (r Report) isValidation() bool { return r.Rounds == 0 && r.End == Finished }

// isChosen reports whether a metric has chosen the model.
func (r Report) isChosen() bool {
	_, measured := At(r.Points, r.Chosen).Metrics[r.Rule.Metric]
	return r.Rule.Metric != "" && measured && !r.LastKept
}

// figures returns a table of the result's metrics, with a column for all hospitals and one for each hospital's own test examples.
// The first row is the head. There is no table before the first evaluation.
func (r Report) figures() (caption string, rows [][]string) {
	joint, ok := r.shown()
	if !ok || r.Estimated != nil && len(joint.Metrics) == 0 && len(r.Own) == 0 {
		return "", nil
	}

	caption = fmt.Sprintf("The joint model of round %d, on test examples", joint.Round)
	if r.isValidation() {
		caption = "The given model"
	} else if r.Estimated != nil {
		caption = "The joint model: estimates from the training patients, corrected for overfitting"
	}
	return caption, r.figureRows(joint)
}

// figureRows returns the rows of such a table for any evaluated model.
func (r Report) figureRows(joint Point) (rows [][]string) {
	head := []string{"", r.testers(joint.Round)}
	columns := []Point{joint}
	for _, own := range r.Own {
		here := At(own.Points, joint.Round)
		head = append(head, "at "+words.Name(own.Hospital))
		columns = append(columns, here)
		if own.Alone != nil {
			head = append(head, words.Name(own.Hospital)+" alone")
			columns = append(columns, Point{Metrics: own.Alone, Tested: here.Tested})
		}
	}

	rows = [][]string{head}
	auc := r.aucRow(joint.Round)
	if auc != nil {
		rows = append(rows, auc)
		r.Final = nil // a network has no other
	}
	for _, name := range slices.Concat(r.Metrics, r.Estimated) {
		row := []string{name}
		for _, p := range columns {
			row = append(row, Format(p.Metrics, name))
		}
		rows = append(rows, row)
	}

	for _, name := range slices.Sorted(maps.Keys(r.Final)) {
		rows = append(rows, append([]string{name, Format(r.Final, name)}, slices.Repeat([]string{none}, len(columns)-1)...))
	}

	if r.Estimated != nil && len(columns) == 1 { // the answer has the noisy count
		return rows
	}
	counts := []string{"test examples"}
	if r.isValidation() || r.Estimated != nil { // they need not be new to the model
		counts[0] = "examples"
	}
	for _, p := range columns {
		if p.Tested > 0 {
			counts = append(counts, words.Thousands(p.Tested))
		} else {
			counts = append(counts, none)
		}
	}
	return append(rows, counts)
}

// cautions lists what a reader has to know to judge the figures.
func (r Report) cautions() (sentences []string) {
	sentences = append(r.gapCautions(), r.coverageCautions()...)
	explainsChoice := r.isChosen() && !r.belowAnswer
	if explainsChoice && r.End != Running {
		sentences = append(sentences, fmt.Sprintf("The round was chosen on the same test examples, so its %s is a little too good.",
			r.Rule.Metric))
	}
	if r.isChosen() && len(r.absences()) > 0 && !r.onTerminal { // it explains the curves
		sentences = append(sentences, "Rounds without a hospital lack its test examples.")
	}
	if explainsChoice && !r.ByFullest && r.Votes > 0 {
		sentences = append(sentences, fmt.Sprintf("Where two models had different test examples, the hospitals chose between them, in %s.",
			words.Count(r.Votes, "vote")))
	}
	if explainsChoice && !r.ByFullest && r.Unequal > 0 {
		sentences = append(sentences, fmt.Sprintf("In %s, the models had different test examples and no vote was possible.",
			words.Count(r.Unequal, "comparison")), "So another round's model may be better.")
	}
	if r.End == Stopped && len(r.Metrics) > 0 {
		sentences = append(sentences, NotCompared+" That needs a finished training.")
	}

	return slices.Concat(sentences, r.aucCautions(), r.cutoffCautions(), r.cutoffRules(), r.clippingCautions(), r.Warnings,
		r.RemarkCautions(), r.LeftOutCautions(), r.aloneCautions())
}

// attendance says for each hospital that was missing in how many rounds it took part, and why not in all.
func (r Report) attendance() (sentences []string) {
	for _, hospital := range r.Hospitals {
		var runs [][2]int
		missed := 0
		for _, a := range r.absences() {
			if a.Hospital == hospital {
				runs = append(runs, [2]int{a.From, a.To})
				missed = missed + a.To - a.From + 1
			}
		}

		name := words.Name(hospital)
		untested := slices.Contains(r.Untested, hospital)
		if missed > 0 {
			text := fmt.Sprintf("%s was in %d of %s", name, r.Round()-missed, words.Count(r.Round(), "round"))
			if missed < r.Round() {
				text += ", and missing in " + listRuns(runs)
			}
			if reason := r.Reasons[hospital]; reason != "" {
				text += ": " + reason
			}
			sentences = append(append(sentences, text+"."), r.partialCauses(hospital)...)
		}
		if isStillAway := slices.Contains(r.Missing(r.Round()), hospital); untested && !(isStillAway && r.onTerminal) {
			sentences = append(sentences, name+" was missing from the final "+r.finalSum()+".")
		}
	}
	return sentences
}

func (r Report) finalSum() string {
	if r.Estimated != nil {
		return "check"
	}
	return "test"
}

// partialCauses gives each reason with its rounds, for a hospital whose absences have several reasons, or not all a known one.
func (r Report) partialCauses(hospital string) (sentences []string) {
	var reasons []string
	runs := map[string][][2]int{}
	for _, c := range r.Causes {
		if c.Hospital == hospital && r.Reasons[hospital] == "" {
			reasons = words.Add(reasons, c.Reason)
			runs[c.Reason] = append(runs[c.Reason], [2]int{c.From, c.To})
		}
	}

	for _, reason := range reasons {
		sentences = append(sentences, fmt.Sprintf("In %s, %s.", listRuns(runs[reason]), reason))
	}
	return sentences
}

// listRuns writes "round 3", or "rounds 3 to 5 and 9".
func listRuns(runs [][2]int) string {
	var parts []string
	more := 0
	for i, run := range runs {
		switch {
		case i >= maxRuns-1 && len(runs) > maxRuns:
			more += run[1] - run[0] + 1
		case run[0] == run[1]:
			parts = append(parts, fmt.Sprint(run[0]))
		default:
			parts = append(parts, fmt.Sprintf("%d to %d", run[0], run[1]))
		}
	}
	if more > 0 {
		parts = append(parts, fmt.Sprintf("%d more", more))
	}

	if len(runs) == 1 && runs[0][0] == runs[0][1] {
		return "round " + parts[0]
	}
	return "rounds " + words.And(parts)
}

const none = "–"

// Format writes the value of a metric with about three significant digits, or a dash if it was not measured.
func Format(metrics map[string]float64, name string) string {
	value, measured := metrics[name]
	if !measured {
		return none
	}
	return formatValue(value)
}

func formatValue(value float64) string {
	switch size := math.Abs(value); {
	case size == 0 || size >= 0.01 && size < 10:
		return fmt.Sprintf("%.3f", value)
	case size >= 10 && size < 1e6:
		return fmt.Sprintf("%.1f", value)
	}
	return fmt.Sprintf("%.3g", value)
}

// Texts joins the Text of a study's trainings. Several have their titles above them.
func Texts(reports []Report) string {
	var texts []string
	for _, r := range reports {
		if len(reports) > 1 {
			texts = append(texts, r.Title+"\n"+r.Text())
		} else {
			texts = append(texts, r.Text())
		}
	}
	return strings.Join(texts, "\n")
}
