package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/model/nnetcall"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/testnet/cohort"
	"consilium/testnet/rehearsal"
)

// This file tells a rehearsal of networks what would happen if one of its hospitals typed the same flags after `study propose`.

// verdict is a forecast, with what the person should know about the reading of the tables.
type verdict struct {
	forecast *rehearsal.Forecast // nil if there is none
	stop     error               // the decisions that the hospitals' own tables need before the rehearsal, or nil
	warnings []string
	remarks  []string
	consent  string // the warning that partners would have to consent to merged stages, which is printed last; or ""
}

// foretell takes the way of real nodes through the rehearsal's tables. It reports no error, since the rehearsal itself reports bad input.
func (d *design) foretell(ctx context.Context) (v verdict) {
	if !d.canForetell() {
		return v
	}
	hospitals, remove, err := cohort.Mappings(ctx, d.keys.Dictionary, d.tables, d.hospitals, d.asked(cohort.NamesIn(d.calls())))
	if err != nil {
		return v
	}
	defer remove()

	proposed, forecast := d.findProposer(ctx, hospitals)
	d.proposer = proposed.proposer
	v.forecast = d.withNamedEvent(ctx, hospitals, forecast)
	nodes := "Real nodes"
	if d.keys.Dictionary == "" {
		nodes = fmt.Sprintf("With a dictionary drafted from %s alone, real nodes", hospitals[d.proposer].Source())
	}

	if v.forecast.Refusal != nil {
		advice := d.adviseWithout(ctx, hospitals, v.forecast.Misfits)
		if advice == "" && d.keys.Dictionary == "" {
			advice = " `hospital-node data describe` drafts a dictionary that you can mend, and then name with --dictionary."
		}
		v.warnings = []string{fmt.Sprintf("%s would refuse this study: %v.%s", nodes, v.forecast.Refusal, advice)}
		if len(d.tables) > 1 && v.forecast.Stops { // the parts of a single table have no table.toml of their own
			v.stop = cli.BadInput(fmt.Errorf("%s\nA rehearsal takes a table.toml in place of a table, if it also has file = \"…\"", v.warnings[0]))
			v.stop = table.WithQuestions(v.stop, cohort.QuestionsOf(d.tables, v.forecast.Reports))
		}
	} else if losses := d.findLosses(proposed, v.forecast); losses != nil {
		v.remarks = []string{fmt.Sprintf("%s would do without %s.", nodes, words.And(losses))}
	}

	// Hospitals that are named after a column exist, so it matters which of them can propose.
	if isBySite := d.split != "" && !strings.Contains(d.split, ":"); isBySite && d.proposer > 0 {
		v.remarks = append(v.remarks, fmt.Sprintf("On real nodes, this study can be proposed from %s, but not from %s.",
			hospitals[d.proposer].Source(), hospitals[0].Source()))
	}

	v.consent = d.describeConsent(nodes, v.forecast)
	return v
}

// describeConsent warns of merged stages that stop the approval of some hospitals, or returns "".
func (d *design) describeConsent(nodes string, f *rehearsal.Forecast) string {
	if f.Merged == nil {
		return ""
	}

	var inputs, flags, without []string
	for _, merged := range f.Merged {
		inputs = words.Add(inputs, merged.Input)
		flags = words.Add(flags, merged.Flag)
		without = words.Add(without, merged.Without)
	}
	text := fmt.Sprintf("%s would take %s to follow %s, which the rows of %s contradict. That can make the model wrong, "+
		"so an approval there needs a consent.", nodes, words.And(flags), words.And(inputs), words.And(f.Contradicting))
	if d.kind != outcomeKind {
		return text
	}
	return text + " To keep the levels apart:\n" + d.lineWithout(without)
}

// canForetell reports whether flags that `study propose` takes describe a network on tables.
func (d *design) canForetell() bool {
	isNetwork := func(call string) bool {
		_, is := nnetcall.Read(call)
		return is
	}
	return slices.ContainsFunc(d.calls(), isNetwork) && len(d.tables) > 0 && !d.given("levels", "ordered", "numeric")
}

// asProposal returns a copy of the flags that has seen no dictionary yet.
func (d *design) asProposal() *design {
	proposed := *d
	proposed.command = proposeCommand
	proposed.resolved = nil
	proposed.sweep = sweepFlags{}
	proposed.complete = slices.Clone(d.complete)
	return &proposed
}

// findProposer returns the proposal of the first hospital, and its forecast. If the command has divided the table, that hospital is first
// by chance, so after a refusal the others try, from the largest on. If all are refused, the first one's reason counts.
func (d *design) findProposer(ctx context.Context, hospitals []*table.Mapping) (*design, *rehearsal.Forecast) {
	first := d.asProposal()
	refused := first.forecast(ctx, hospitals)
	if refused.Refusal == nil || len(d.tables) > 1 {
		return first, refused
	}

	var others []int
	sizes := map[int]int64{}
	for i := 1; i < len(hospitals); i++ {
		if info, err := os.Stat(hospitals[i].Path()); err == nil {
			others = append(others, i)
			sizes[i] = info.Size()
		}
	}
	slices.SortStableFunc(others, func(a, b int) int { return cmp.Compare(sizes[b], sizes[a]) })

	for _, i := range others {
		other := d.asProposal()
		other.proposer = i
		if f := other.forecast(ctx, hospitals); f.Refusal == nil {
			return other, f
		}
	}
	return first, refused
}

// forecast proposes the study at one of some hospitals, and reads it at all.
func (d *design) forecast(ctx context.Context, hospitals []*table.Mapping) *rehearsal.Forecast {
	s, err := d.studyAt(ctx, hospitals[d.proposer])
	if err != nil {
		return &rehearsal.Forecast{Refusal: err}
	}
	return rehearsal.NewForecast(ctx, s, hospitals)
}

// withNamedEvent repeats a forecast that advises another call, with an outcome that names its event. A rehearsal of that call would
// otherwise refuse to guess the event.
func (d *design) withNamedEvent(ctx context.Context, hospitals []*table.Mapping, f *rehearsal.Forecast) *rehearsal.Forecast {
	if d.resolved == nil || !d.resolved.IsEventGuessed || f.Refusal != nil || f.Passes() {
		return f
	}

	named := d.asProposal()
	var binary *table.Variable
	if binary, named.term = d.resolved.WithEvent(1); binary == nil {
		return f
	}
	if again := named.forecast(ctx, hospitals); again.Refusal == nil {
		return again
	}
	return f
}

// studyAt returns the study that a hospital with one table would propose as its first.
func (d *design) studyAt(ctx context.Context, own *table.Mapping) (*study.Study, error) {
	var dictionary proposedDictionary
	var err error
	if d.keys.Dictionary != "" {
		dictionary, err = givenDictionary(d.keys.Dictionary)
	} else {
		dictionary, err = d.draftDictionary(ctx, *own, false)
	}
	if err != nil {
		return nil, err
	}

	folder, err := newStudyFolder(dictionary.text)
	if err != nil {
		return nil, err
	}
	defer folder.remove()

	if err := folder.writeStudy(d, dictionary.read(ctx, folder, own)); err != nil {
		return nil, err
	}
	return study.Read(folder.studyFile())
}

// adviseWithout returns the command line without some inputs, if real nodes would accept that, or "".
func (d *design) adviseWithout(ctx context.Context, hospitals []*table.Mapping, inputs []string) string {
	if d.kind != outcomeKind || inputs == nil {
		return ""
	}
	amended := d.asProposal()
	amended.without = slices.Concat(d.without, inputs)
	if !amended.forecast(ctx, hospitals).Passes() {
		return ""
	}
	return fmt.Sprintf(" They would accept it without %s:\n%s", words.And(inputs), d.lineWithout(inputs))
}

// notableLoss is the share of the rehearsal's rows above which their loss at real nodes is worth a remark.
const notableLoss = 0.05

// findLosses names the inputs and the rows that this rehearsal of --outcome has, but its proposal would lack.
func (d *design) findLosses(proposed *design, f *rehearsal.Forecast) (losses []string) {
	if d.resolved == nil {
		return nil
	}
	for _, name := range d.resolved.Inputs() {
		if l := outcome.FindLeftOut(proposed.resolved.LeftOut, d.resolved.Dictionary.Find(name).Label); l != nil {
			losses = append(losses, fmt.Sprintf("%s (%s)", name, l.Why))
		}
	}

	rehearsed, err := d.resolved.Ask(d.resolved.Call.Text)
	if err != nil {
		return losses
	}
	var here, there int
	for i, rows := range f.Tables {
		here += rehearsed.Uses(d.resolved.Tables[i]).Rows
		there += f.Questions[0].Uses(rows).Rows
	}
	if float64(here-there) > notableLoss*float64(here) {
		losses = append(losses, fmt.Sprintf("%s of these %s, which are outside its ranges or levels",
			words.Thousands(here-there), words.Count(here, "row")))
	}
	return losses
}

// withRules adds the verdict of the disclosure rules, for a rehearsal that prints no answers to which it could belong.
func (v verdict) withRules() verdict {
	if v.forecast != nil {
		refused, simplified := v.forecast.Verdicts()
		v.warnings = slices.Concat(v.warnings, refused)
		v.remarks = slices.Concat(v.remarks, simplified)
	}
	return v
}

// forSweep is withRules for a sweep. If it has drawn its hospitals with a skew, nobody will propose to them, so nothing calls for action.
func (v verdict) forSweep(split string) verdict {
	v = v.withRules()
	if strings.Contains(split, ":") {
		v.remarks = slices.Concat(v.remarks, v.warnings)
		v.warnings = nil
		v.consent = ""
	}
	return v
}

// print prints the verdict around the text that says what to do next, which may be empty.
func (v verdict) print(a *cli.App, nextStep string) {
	for _, remark := range v.remarks {
		a.Progressf("%s", remark)
	}
	a.WarnAll(v.warnings)

	a.Printf("%s", nextStep)
	if v.consent != "" {
		a.Warnf("%s", v.consent)
	}
}
