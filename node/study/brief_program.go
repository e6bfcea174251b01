package study

import (
	"bytes"
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/loop"
	"consilium/model/plain"
	"consilium/node/trainer"
	"consilium/node/trainer/footprint"
	"consilium/protocol"
)

func (program) brief(s *Study, m Members) Brief {
	smallest := s.exposure(m).Aggregate
	b := Brief{
		Questions: []string{"The hospitals train a model with a program of their own."},
		Leaves:    fmt.Sprintf("Only numbers that go into totals over %d or more hospitals.", smallest),
		Remark:    "The program decides what these numbers are.",
		Seen:      []string{"The model after each step, and how well it predicts.", "How many examples the hospitals have together."},
	}
	// A plan for one party serves to read the program's settings, which do not depend on the federation.
	if plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 1}); err == nil {
		s.briefPlan(plan, m, &b)
	}
	b.caution("A malicious program could hide patients' data in the model. Have somebody read the program, or know its author.")
	b.Risks = append(b.Risks, s.coalitionRisks(m)...)
	s.briefHelpers(m, "totals", &b)

	if d := s.Variables(); d != nil {
		b.Items = plain.Labels(s.VariablesRead(), d)
		b.Exact = append(b.Exact, s.definitions()...)
	}
	s.briefReads(&b)
	s.briefFiles(&b)
	return b
}

// hasScaler reports whether a program fits a consilium.StandardScaler.
func hasScaler(plan *trainer.Plan) bool {
	packed := *plan.Bundle
	packed.Files = nil // a script may have such a line, too
	return bytes.Contains(packed.Encode(), []byte("\nscalers = "))
}

// briefPlan adds what the rounds of a program reveal, and the warnings about its settings.
func (s *Study) briefPlan(plan *trainer.Plan, m Members, b *Brief) {
	warnings := plan.Warnings()
	if s.Rounds == 0 && s.lineOf("rounds") > 0 && plan.Rounds > 0 {
		warnings = append(warnings, fmt.Sprintf("rounds = 0 stands for the default, so this study trains for %d rounds.", plan.Rounds),
			"To evaluate a model without training it, write validate = true below [program].")
	}
	if plan.Values == "" && plan.Initial == nil && s.Start == "" {
		warnings = append(warnings, "The untrained model does not come with this study. "+
			"A hospital whose program makes another one cannot take part.")
	}
	if earlier, _ := s.StartStudy(); plan.Validate && s.Variables() != nil && earlier != "" && !s.ValidatesTestPatients() {
		warnings = append(warnings, "If the model has learned from some of these patients, the figures will be too good.",
			"With test_fraction, only the test patients are evaluated.")
	}
	if warnings != nil {
		b.Exact = append(b.Exact, Fact{"Warning", warnings})
	}

	if accepted := plan.Accepted(); len(accepted) > 0 {
		b.caution(fmt.Sprintf("The author accepts known faults (%s). The results can be worse than with pooled data.", strings.Join(accepted, ", ")))
	}

	if plan.NormalisesInputs() && plan.SumsGradients() && !plan.Validate {
		b.Exact = append(b.Exact, Fact{"BatchNorm", []string{`The model scales its inputs by averages over all hospitals, as with norm="joint".`}})
	}
	s.briefLoop(plan, b)
	s.briefPreparation(plan, b)

	if d := s.Variables(); d != nil && len(plan.Pooled) > 0 && !plan.Validate {
		b.Seen = append(b.Seen, "For some items: the average and spread, or how many patients have each answer.")
		b.Exact = append(b.Exact, Fact{"Averages of", plain.Labels(plan.Pooled, d)})
	}
	if hasScaler(plan) && s.Privacy != nil {
		b.Seen = append(b.Seen, "For each column that the program scales or counts: the number of values, their average and their spread.")
	} else if hasScaler(plan) && !plan.Validate {
		b.Seen = append(b.Seen, "For each column that the program scales or counts: the number of values, their exact average and spread.",
			"How many hospitals have patients who stand out in such a column. With too few patients, the study stops.")
		b.caution("The program chooses the patients of these averages. " +
			"Two averages over nearly the same patients can reveal one patient's values.")
	}

	if plan.Validate {
		patients := "all patients"
		if s.ValidatesTestPatients() {
			patients = "the test patients"
		}
		b.Questions = []string{"How well does a given model predict for " + patients + " of these hospitals? It is not trained."}
		b.Seen = []string{"How well the model predicts, and on how many examples."}
		b.Risks = append(b.Risks, newRisk(ofPatients, "Whoever chose the model's weights can make a result describe one patient.", needsTrust))
	} else if s.Privacy == nil {
		exact := s.reconstructionRisk(m, plan.Rounds, describeBatch(plan))
		b.Risks = append(b.Risks, exact,
			newRisk(ofPatients, "Whoever chose the model's first weights can make a result describe one patient.", exact.Remedy))
		if bytes.Contains(plan.Encode(), []byte("\nmissing = \"indicator\"\n")) {
			b.caution("If only one hospital or a few patients lack an item, members can single out their numbers.")
		}
	} else {
		return // the noisy rounds reveal none of the following
	}

	if len(plan.Metrics) > 0 {
		b.Seen = append(b.Seen, fmt.Sprintf("Which hospitals can measure how well it predicts. A figure appears only if %d or more can.",
			s.exposure(m).Aggregate))
	}
	if plan.Fit() {
		b.Seen = append(b.Seen, "If the program weights or ignores some outcomes: how many examples have them, even if these are very few.")
	}
	if plan.Rule.Metric != "" && !plan.Validate {
		b.Seen = append(b.Seen, "After a dropout, how many hospitals prefer one step's model to another's.")
	}
	if !plan.Scores && !plan.Validate && bytes.Contains(plan.Encode(), []byte("\nconstant = \"measured\"\n")) {
		b.Seen = append(b.Seen, "The average outcome of the test patients, and how well that average alone predicts.")
	}
	if !plan.Validate && bytes.Contains(plan.Encode(), []byte("\nmean_output = ")) {
		b.Seen = append(b.Seen, "The average prediction for the test patients, and how well that average alone predicts.")
		if plan.Classes > 0 {
			b.caution("A member may work out how many test patients have each class, even if these are very few.")
		}
	}
	if plan.Scores {
		b.Seen = append(b.Seen, "How many test patients have the outcome, in up to ten groups of similar predictions.")
	}
	if bytes.Contains(plan.Encode(), []byte("\nclass_auc = true\n")) {
		b.Seen = append(b.Seen, "How many test patients each class has, even if these are very few.")
	}
	if plan.Classes > 0 {
		b.Seen = append(b.Seen, "How many test patients of each class get each prediction, where they are at least ten.")
	}
	if plan.JointNorms != nil && plan.SumsGradients() && !plan.Validate {
		b.Seen = append(b.Seen, "For the model's BatchNorm layers: the averages of their values, and how much the hospitals differ in these.")
	}
	if plan.AutoNorm() {
		b.Seen = append(b.Seen, "How large the hospitals' changes to the model are on average, and how many were cut back.")
	}
	if plan.Bits == 8 {
		b.Seen = append(b.Seen, "How far the hospitals change each large part of the model, on average. This shows how much they disagree.")
	}
	if plan.Rank > 0 {
		b.caution("Each hospital carries part of its changes over to later steps.",
			"After a hospital drops out or restarts, a total therefore also depends on the others' earlier changes.",
			"That can hint at which hospital a change came from.")
	}
}

// briefPreparation adds what a hospital should provide and check before it approves a program.
func (s *Study) briefPreparation(plan *trainer.Plan, b *Brief) {
	needs := []string{fmt.Sprintf("About %s of memory for the node, and more for the program.", words.Bytes(footprint.Memory(plan.Bundle)))}
	if plan.HashedValues > 0 {
		needs = append(needs, "The model's frozen weights, which do not come with the study. Ask the proposer where the program expects them.")
	}
	if plan.JointNorms != nil && plan.SumsGradients() && !plan.Validate {
		needs = append(needs, "If the program runs in a container: version 0.16.0 or later of the Python package consilium there.")
	}
	b.Exact = append(b.Exact, Fact{"Needs", needs})

	if s.Privacy != nil {
		b.Exact = append(b.Exact, Fact{"Check first", []string{"The noise protects patients only if the program treats each of them separately.",
			fmt.Sprintf("To test that on this hospital's table: `hospital-node program check --study %s`", s.Name)}})
	}
}

// describeBatch says which examples are behind one round of a program.
func describeBatch(plan *trainer.Plan) string {
	switch {
	case plan.Loop != nil && plan.Batch == loop.AllExamples:
		return "all examples"
	case plan.SumsGradients():
		return fmt.Sprintf("a batch of about %s examples", words.Thousands(plan.Batch))
	case plan.Fit():
		return fmt.Sprintf("%d batches of about %s examples", plan.LocalSteps, words.Thousands(plan.Batch))
	}
	return "as many examples as the program chooses"
}

// briefFiles adds the program's command, and the files that come with it.
func (s *Study) briefFiles(b *Brief) {
	run, files := s.ExternalFiles()
	b.Exact = append(b.Exact, Fact{"Program", []string{words.Printable(run), "Files: " + words.And(files),
		fmt.Sprintf("To read it: `hospital-node study show %s --files DIR`", s.Name)}})

	if start := s.StartModel(); start != nil {
		role := "The training starts from the model"
		if s.External.Validate {
			role = "The model is"
		}
		b.Questions = append(b.Questions, fmt.Sprintf("%s “%s”. Every hospital that approves gets it.", role, words.Printable(s.Start)))
		b.Exact = append(b.Exact, Fact{"First model", []string{words.Bytes(start.Size) + ", checksum " + start.SHA256[:16]}})
	} else if initial := s.external.bundle.Initial; initial != nil {
		b.Exact = append(b.Exact, Fact{"First model", []string{words.Bytes(initial.Size) + ", checksum " + initial.SHA256[:16]}})
	}

	var binaries []string
	for _, ref := range s.external.bundle.Blobs {
		binaries = append(binaries, fmt.Sprintf("%s, %s, checksum %s", ref.Name, words.Bytes(ref.Size), ref.SHA256[:16]))
	}
	if binaries != nil {
		b.Exact = append(b.Exact, Fact{"Binary files", binaries})
		b.caution("The program brings binary files, which arrive after your approval. Nobody can read them as " +
			"text, and they could contain code.")
	}
}
