package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/model/nnetcall"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
)

// This file decides which kind of study a command line describes, and which of its flags do not go with that.

// studyKind is a set of the kinds of study. One command line has one of them.
type studyKind int

const (
	taskKind    studyKind = 1 << iota // the model of a task, which is the default of demo and sim
	exampleKind                       // the default of testnet up: an example on invented patients, and no study on tables
	askKind
	outcomeKind
	programKind
	fileKind

	questionKinds = askKind | outcomeKind | fileKind
)

var kindLabels = map[studyKind]string{
	taskKind: "training a task", exampleKind: "the built-in example",
	askKind: "--ask", outcomeKind: "--outcome", programKind: "--program", fileKind: "--study",
}

// parse checks the command line, completes it, and prints its warnings.
func (d *design) parse(a *cli.App, tables []string) error {
	isChosen := d.given("privacy", "exact")
	warnings, err := d.read(tables)
	a.WarnAll(warnings)

	// That variable has set the epsilon of the rehearsals, so the person expects it here too.
	if err == nil && !d.readsEnvironment("privacy") && d.kind != fileKind && !isChosen && os.Getenv("HOSPITAL_NODE_PRIVACY") != "" {
		return cli.BadInput(fmt.Errorf("HOSPITAL_NODE_PRIVACY is set, but %s does not read it: type --privacy or --exact", d.label))
	}
	return err
}

// read is parse, but returns the warnings. It reads no file but a program's source.
func (d *design) read(tables []string) (warnings []string, err error) {
	d.tables = tables
	d.typed = typedFlags(d.flags, "json", "quiet", "verbose", "out")
	if d.amend != nil {
		d.amend(d)
	}
	d.chooseKind()

	checks := []func() error{
		d.checkExcused, d.readLists, d.checkSweep, d.checkValues, d.checkRefused, d.checkKind, d.checkAnswers, d.choosePrivacy,
	}
	for _, check := range checks {
		if err := check(); err != nil {
			return nil, cli.BadInput(err)
		}
	}

	if d.isProposed && d.keys.Scheme == "auto" { // so that it gives the same study as no flag
		d.keys.Scheme = ""
	}
	for _, drop := range d.drops {
		d.faults = append(d.faults, "kill:"+drop)
	}
	return append(d.clearIdleFlags(), repeatedListFlags(d.flags)...), nil
}

func (d *design) chooseKind() {
	switch {
	case d.given("program"):
		d.kind = programKind
	case d.studyFile != "":
		d.kind = fileKind
	case d.questions != nil:
		d.kind = askKind
	case d.given("outcome"):
		d.kind = outcomeKind
	case d.defaultKind == taskKind && (len(d.tables) > 0 || d.keys.Dictionary != "" || d.keys.Reveal != ""):
		d.kind = askKind // no task takes these, so checkValues asks for the question
	default:
		d.kind = d.defaultKind
	}
}

func (d *design) checkExcused() error {
	for _, row := range d.rows() {
		if reason := row.excused.of(d.traits); reason != "" && d.given(row.name) {
			return fmt.Errorf("--%s does not apply to %s: %s", row.name, d.label, reason)
		}
	}
	return nil
}

// checkValues refuses what is wrong whatever the other flags say about the study.
func (d *design) checkValues() error {
	lacksQuestion := d.kind == askKind && d.questions == nil
	schemes := append(slices.Clone(d.sweep.schemes), d.keys.Scheme)
	fileNamesScheme := d.studyFile != "" && cmp.Or(schemes...) == ""

	switch {
	case d.model != "" && (lacksQuestion || d.kind == exampleKind && len(d.tables) > 0):
		return fmt.Errorf("--model %s needs the column to predict: add --outcome COLUMN", d.model)
	case lacksQuestion:
		return errors.New(d.noQuestion)
	case d.given("split") && !d.isProposed && (d.split == "" || len(d.tables) == 0):
		return errors.New("--split partitions one table or folder of images by one of its columns, as in " +
			"`hospital-node demo patients.csv --split readmitted:0.3 --program 'python3 train.py'`")
	case d.hospitals > protocol.MaxParties && !d.isProposed:
		return protocol.Thresholds{Parties: d.hospitals}.Validate()
	case d.keys.Hybrid && !slices.Contains(schemes, protocol.SchemePaillier) && !fileNamesScheme:
		return errors.New("--hybrid only applies to scheme paillier: use --scheme paillier, or leave --hybrid out")
	case d.isProposed && d.given("privacy") && !(d.epsilon > 0): // a rehearsal takes 0 for no noise, but a study must not by mistake
		return fmt.Errorf("--privacy %v: epsilon must be above 0; a training without noise needs --exact, and a statistical question no flag", d.epsilon)
	}
	return nil
}

// checkRefused refuses the flags that have no effect, where the table makes that an error.
func (d *design) checkRefused() error {
	for _, row := range d.rows() {
		if d.given(row.name) && row.refused&d.kind != 0 && !d.hasEffect(row) {
			return fmt.Errorf("--%s cannot be combined with %s: leave it out%s", row.name, kindLabels[d.kind], d.adviceOn(row))
		}
	}
	return nil
}

// checkKind refuses the arguments that contradict each other in the chosen kind of study.
func (d *design) checkKind() error {
	if d.kind == fileKind {
		if err := d.checkFile(); err != nil {
			return err
		}
	}

	hasTables := len(d.tables) > 0 || d.hasHomeTable
	switch {
	case d.kind == exampleKind && hasTables && d.firstKeyFlag() != "":
		return fmt.Errorf("--%s describes a study, but there is none: add --outcome, --ask or --program", d.firstKeyFlag())
	case d.kind == programKind && len(words.SplitCommand(d.programCommand)) == 0:
		return errors.New("--program is empty: give the command that trains, such as 'python3 train.py'")
	case d.kind == outcomeKind && strings.Trim(d.outcome, "` ") == "":
		return errors.New("--outcome is empty: name the column to predict")
	case d.kind == outcomeKind && d.model != "" && d.model != "mlp":
		return fmt.Errorf("%w; without --model, --outcome trains a regression", input.Choice("model", d.model, []string{"mlp"}))
	case d.kind != programKind && d.given("rounds") && d.rounds < 1:
		return fmt.Errorf("--rounds %d: there must be at least 1 round", d.rounds)
	case d.hospitals < 0, d.kind == taskKind && d.given("hospitals") && d.hospitals == 0:
		return fmt.Errorf("--hospitals %d: a federation has at least 2 hospitals", d.hospitals)
	case hasTables && (d.keys.Task != "" || d.data != ""):
		return errors.New("--task and --data select a built-in data set, but you have also given tables: leave out one or the other")
	case !hasTables && d.keys.Dictionary != "":
		return errors.New("--dictionary describes your own tables, but there are none: give them as arguments")
	case d.kind&(taskKind|programKind) == 0:
		return d.checkQuestions()
	}
	return nil
}

func (d *design) checkQuestions() error {
	isDrafted := len(d.tables) > 0 && d.kind != fileKind && d.keys.Dictionary == ""
	switch reveal := d.keys.Reveal; {
	case d.given("levels") && !isDrafted:
		return errors.New("--levels only applies to your own tables without a dictionary: write the levels into the dictionary")
	case d.given("ordered", "numeric") && !isDrafted:
		return errors.New("--ordered and --numeric only apply to your own tables without a dictionary: write ordered(x) or " +
			"as.numeric(x) in the question")
	case reveal != "" && d.given("privacy"):
		return errors.New("--privacy adds noise to sums, but with --reveal no sums are revealed: leave one of them out")
	case reveal != "" && reveal != study.RevealCoefficients && reveal != study.RevealAnswer:
		return fmt.Errorf("--reveal %s: expected %s or %s", reveal, study.RevealAnswer, study.RevealCoefficients)
	}
	return nil
}

// checkFile refuses the flags whose place is the study's file.
func (d *design) checkFile() error {
	sweepsTraining := d.isSwept && len(d.tables) == 0
	switch {
	case d.questions != nil:
		return errors.New("a study file and --ask both give questions: leave one of them out")
	case d.isProposed && d.firstKeyFlag() != "":
		return fmt.Errorf("--%s cannot be combined with a study file, which is proposed as it stands: write the setting into the file "+
			"(docs/reference/study-file.md)", d.firstKeyFlag())
	case d.keys.Dictionary != "":
		return errors.New("--dictionary cannot be combined with --study: name the dictionary in the study file")
	case d.given("privacy") && !sweepsTraining:
		return errors.New("--privacy cannot be combined with --study: set epsilon in the study file's [privacy] section")
	case len(d.keys.Helpers) > 0:
		return errors.New(`--helper cannot be combined with --study: list the members without patients in the study file, as in ` +
			`helpers = ["university"]`)
	case d.keys.Reveal != "":
		return errors.New("--reveal cannot be combined with --study: set reveal in the study file")
	}
	return nil
}

// firstKeyFlag returns a given flag that only describes a study, or "".
func (d *design) firstKeyFlag() string {
	others := append([]string{"study", "exact", "lift-rules", cli.AnswerFlag}, d.networkFlags...)
	for _, row := range d.rows() {
		if d.given(row.name) && !slices.Contains(others, row.name) {
			return row.name
		}
	}
	return ""
}

// clearIdleFlags keeps the flags that have no effect out of the study, and returns a warning for each.
func (d *design) clearIdleFlags() (warnings []string) {
	for _, row := range d.rows() {
		if !d.given(row.name) || d.hasEffect(row) {
			continue
		}

		if row.actsOn(d.kind) {
			warnings = append(warnings, fmt.Sprintf("--%s has no effect: %s.", row.name, row.idle()))
		} else {
			warnings = append(warnings, fmt.Sprintf("--%s has no effect on %s%s.", row.name, kindLabels[d.kind], d.adviceOn(row)))
		}
		reflect.ValueOf(row.variable).Elem().SetZero()
		d.flags.Lookup(row.name).Changed = false
	}
	return warnings
}

func (row flagRow) actsOn(kind studyKind) bool { return row.acts == 0 || row.acts&kind != 0 }

func (d *design) hasEffect(row flagRow) bool {
	return row.actsOn(d.kind) && (row.idle == nil || row.idle() == "")
}

// adviceOn returns the clause that ends a message about a flag without an effect.
func (d *design) adviceOn(row flagRow) string {
	switch {
	case row.actsOn(d.kind):
		return "; " + row.idle()
	case row.advice == "", row.advice == inTheCall && d.kind&questionKinds == 0:
		return ""
	}
	return "; " + row.advice
}

// The remaining functions are values of flagRow.idle.

func reasonIf(isIdle bool, reason string) string {
	if isIdle {
		return reason
	}
	return ""
}

func (d *design) withoutFiles() string {
	mayRead := d.kind == fileKind || d.isSwept && d.kind != taskKind // a sweep takes it for a table, as a manifest does
	return reasonIf(!mayRead && cmp.Or(d.keys.Task, "synthetic") == "synthetic", "no --task reads files")
}

func (d *design) withoutTexts() string {
	return reasonIf(len(d.tables) == 0 && d.kind != programKind, "no TABLE is named")
}

func (d *design) withoutAnswerable() string {
	return reasonIf(len(d.tables) == 0 && !d.hasHomeTable, "no TABLE is named")
}

// checkAnswers refuses a rehearsal's malformed answers. Those of a proposal are checked against the hospital's table.
func (d *design) checkAnswers() error {
	if len(d.tables) == 0 {
		return nil
	}
	return cohort.Answers(d.answers).Check(d.tables)
}

func (d *design) withoutDraft() string {
	return reasonIf(len(d.tables) == 0 || d.keys.Dictionary != "", "no dictionary is drafted from tables")
}

func (d *design) withoutDraws() string {
	switch {
	case !d.hasHomeTable || d.kind == programKind:
		return ""
	case d.request().IsAdaptive():
		return "the private method of --outcome draws only secret noise"
	}
	return d.withoutNetwork("seed")()
}

func (d *design) withoutHelpers() string {
	return reasonIf(d.kind == programKind && !d.isProposed, "only `hospital-node testnet up` rehearses a program with helpers")
}

func (d *design) withoutPack() string {
	return reasonIf(!d.isProposed && !d.script().IsScript(), "this rehearsal packs nothing, and gives the program a copy of the whole folder")
}

func (d *design) withoutPaillier() string {
	return reasonIf(d.kind == programKind && d.keys.Scheme != protocol.SchemePaillier, "only --scheme paillier has a key")
}

func (d *design) withoutModes() string {
	return reasonIf(d.kind != taskKind && !d.isSwept, "only a task or a sweep has modes")
}

func (d *design) withoutFedAvg() string {
	return reasonIf(d.kind == taskKind && d.keys.Trainer != "fedavg", "only --trainer fedavg takes local steps")
}

func (d *design) withoutRate() string {
	return cmp.Or(reasonIf(d.keys.Trainer == "newton", "Newton's method has no learning rate"), d.withoutNetwork("rate")())
}

// withoutNetwork is for a flag that sets an option of every nnet among the questions. It yields to a call that has the option.
func (d *design) withoutNetwork(option string) func() string {
	return func() string {
		trains := d.kind&(askKind|exampleKind) == 0 || d.model != ""
		for _, question := range d.questions {
			call, isNetwork := nnetcall.Read(question)
			if call.Has(option) {
				return "the call of nnet sets " + option + " itself"
			}
			trains = trains || isNetwork
		}
		return reasonIf(!trains, "no question is an nnet(…)")
	}
}
