package study

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model"
	"consilium/model/analysis"
	"consilium/model/plain"
	"consilium/model/table"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Members names the hospitals of a federation from the view of the reader's hospital. All names are capitalised for display.
type Members struct {
	Self       string
	Others     []string
	Proposer   string // of the study that is described
	Thresholds protocol.Thresholds
	KeyHolders int  // of the federation's Paillier key; 0: as many as make one together
	KeyBits    int  // of that key; 0: the usual size
	DealtKey   bool // one party made that key
	TestKey    bool // that key is published, or too short to protect anything
}

// Brief describes in sentences what a study does, for the people who decide about it.
type Brief struct {
	Questions []string // in words
	Items     []string // of each patient, by their labels
	Leaves    string   // what leaves the hospital
	Remark    string   // a further sentence on that, or empty
	Seen      []string // what the other hospitals will see
	Risks     []Risk
	Exact     []Fact // for those who know R and cryptography
}

// Fact holds a name and its details.
type Fact struct {
	Name  string   `json:"name"`
	Lines []string `json:"lines"`
}

// Code reports whether the lines are code, which programs read too.
func (f Fact) Code() bool { return f.Name == "Questions" || f.Name == exactQuestion }

// Brief describes the study to the people of m.Self. It needs no patients' data.
func (s *Study) Brief(m Members) Brief {
	b := s.outline(m)
	if s.Asks() || s.Kind() == Task {
		b.Seen = append(b.Seen, s.describePopulation(m))
	}
	if s.Privacy != nil {
		b.Seen = append(b.Seen, "All of these numbers contain noise (differential privacy). It limits what anybody can learn about one "+s.unit()+".")
	}
	if s.isAdaptive() {
		b.Seen = append(b.Seen, "With too few patients, the study ends early, and pays only for what it has sent.")
	}
	b.Seen = append(b.Seen, published+" The printed results show counts below 5 as “<5”.")
	b.Exact = append(b.Exact, Fact{"Protection", append([]string{s.describeScheme(m)}, s.describeQuorum(m)...)})
	return b
}

const published = "The results may be published."

// outline returns what [Study.Brief] and [Study.Synopsis] both begin with.
func (s *Study) outline(m Members) Brief {
	b := kinds[s.Kind()].brief(s, m)
	if s.Samples() {
		s.briefDPSGD(m, &b)
	} else if s.Privacy != nil {
		b.Exact = append(b.Exact, Fact{"Privacy", []string{s.describeGuarantee() + ", by the Gaussian mechanism."}})
	}

	if s.Privacy != nil {
		b.Risks = append(b.Risks, s.noiseLimits()...)
	}

	if s.Scheme == protocol.SchemePaillier && m.DealtKey {
		b.caution("One party made the encryption key. If it kept a copy, it can read " + m.Self + "'s totals.")
	}
	if holders := cmp.Or(m.KeyHolders, scheme.Holders(m.Thresholds)); s.Scheme == protocol.SchemePaillier && holders < m.Thresholds.Parties {
		b.caution(fmt.Sprintf("Only %d of the %d hospitals hold shares of the encryption key. Any %s of them "+
			"together can factor the key, and then read %s's totals.", holders, m.Thresholds.Parties, words.Number(s.exposure(m).Threshold), m.Self))
	}

	// What a study's options can reveal about some patient follows what concerns this hospital in any case.
	if s.trainsExactly() {
		b.Risks = append(b.Risks, s.absenceRisks(m, exactAbsenceRisk)...)
	} else {
		b.Risks = append(b.Risks, s.absenceRisks(m)...)
	}
	if s.trainsExactly() && !s.isHelper(m) {
		b.Risks = append(b.Risks, s.networkRisks(m)...)
	}

	// The risks of coalitions share a remedy, whose search is costly.
	remedy, how := s.remedyForCoalitions(m)
	last := -1
	for i, r := range b.Risks {
		if r.Topic == ofCoalitions && r.Remedy == "" {
			b.Risks[i].Remedy, last = remedy, i
		}
	}
	if last >= 0 && how != "" {
		b.Risks[last].Long += "\n" + how
	}

	for _, hospital := range s.Reveals {
		b.Seen = append(b.Seen, fmt.Sprintf("%s's own totals, which follow from this study and an earlier one.", words.Name(hospital)))
	}
	s.briefEncryption(m, &b)
	return b
}

// trainsExactly reports whether a question of the study trains a network by sums without noise.
func (s *Study) trainsExactly() bool {
	return s.Kind() == Questions && s.Privacy == nil && s.Questions().Weights() > 0
}

// isHelper reports whether the reader's hospital takes part without patients.
func (s *Study) isHelper(m Members) bool {
	helpers, _ := s.splitHelpers(m.Others)
	return len(helpers) < len(s.Helpers)
}

func (questions) brief(s *Study, m Members) Brief {
	asked := s.Questions()
	b := Brief{
		Leaves: fmt.Sprintf("Only numbers that go into totals over %s.", s.describeCoverage(m)),
		Seen:   []string{"The totals that lead to these results."},
		Risks:  s.coalitionRisks(m),
	}
	// Count the values of the first sum. WithSampling succeeds only for a network that trains by DP-SGD, whose sum differs.
	numbers, steps := asked.Next(nil), asked.Rounds()
	if network, err := s.WithSampling(asked, m.Thresholds); err == nil {
		first, _ := network.NextSum(nil) // a retired call has none
		numbers = first.Length
	} else if noisy, _ := s.Noisy(m.Thresholds); noisy != nil {
		numbers, steps = noisy.Sums()
	}
	if s.trainsExactly() {
		b.Risks = append(b.Risks, s.reconstructionRisk(m, asked.Rounds(), "all training patients"))
	} else {
		b.Remark = "No patient's record leaves " + m.Self + "."
	}
	s.briefHelpers(m, "totals", &b)
	return s.briefQuestions(m, b, fmt.Sprintf("%s in the first of about %s.", words.Count(numbers, "number"), words.Count(steps, "step")))
}

func (sharedQuestions) brief(s *Study, m Members) Brief {
	what := "totals"
	b := Brief{Leaves: fmt.Sprintf("Only totals over %s's patients, split into secret shares. No patient's record leaves %[1]s.", m.Self)}
	if s.SharesRecords() {
		what = "records"
		b.Leaves = describeSharedRecords(m)
	}

	e := s.exposure(m)
	b.Risks = []Risk{collusionRisk(m, e.Threshold, "secret shares", m.Self+"'s "+what)}
	if e.Coalition < e.Threshold { // fewer members suffice to subtract totals than to reconstruct shares
		b.Risks = append(b.Risks, s.coalitionRisks(m)...)
	}

	steps := []string{"One computation on secret shares, in which every hospital has to be connected."}
	s.briefHelpers(m, what, &b)
	if len(m.Others) == 1 {
		steps = append(steps, s.describeTwoPartyCost()...)
	}
	return s.briefQuestions(m, b, steps...)
}

// briefQuestions adds to b what holds for all studies with questions.
func (s *Study) briefQuestions(m Members, b Brief, steps ...string) Brief {
	var exact, results []string
	d := s.Variables()
	asked := s.Questions()
	for _, q := range asked {
		b.Questions = append(b.Questions, plain.Question(q.Text, d))
		exact = append(exact, q.Text)
		kind, _ := analysis.KindNamed(plain.Read(q.Text, d).Kind)
		results = words.Add(results, kind.Results...)
	}

	b.Items = plain.Labels(s.VariablesRead(), d)
	b.Seen = append([]string{"The results: " + words.And(results) + "."}, b.Seen...)
	if s.Privacy != nil {
		b.Seen = append(b.Seen, s.describeMinPatients(m)...)
	} else if !s.trainsExactly() || slices.ContainsFunc(asked, isStatistical) { // a single training reveals more than that
		b.Risks = append(b.Risks, newRisk(ofPatients,
			"A partner who compares the exact results of several studies could learn something about single patients.",
			"You can withhold your consent if an earlier study used nearly the same patients. That stops only accidents."))
	}

	if asked.MayNarrow() {
		b.Seen = append(b.Seen, "If missing values leave one question only a few more patients than another, both leave those patients out.")
	}

	b.Exact = append([]Fact{{"Questions", exact}}, s.definitions()...)
	// Opens says in one sentence for each question which aggregates it reveals. Equal sentences are shown once.
	opens := strings.Split(asked.Opens(), "\n")
	if noisy, _ := s.Noisy(m.Thresholds); noisy != nil {
		opens = strings.Split(noisy.Opens(), "\n")
	}
	slices.Sort(opens)
	b.Exact = append(b.Exact, Fact{"Numbers sent", steps}, Fact{"Shown to all", slices.Compact(opens)})
	return b
}

func isStatistical(q *analysis.Question) bool { return analysis.Together{q}.Weights() == 0 }

// describeMinPatients says which questions with noise are refused unless the hospitals have enough patients.
func (s *Study) describeMinPatients(m Members) (sentences []string) {
	noisy, err := s.Noisy(m.Thresholds)
	if err != nil {
		return nil
	}

	for i, least := range noisy.MinPatients() {
		if least > 0 {
			sentences = append(sentences, fmt.Sprintf("With this noise, %q is refused below about %d patients in all. "+
				"A rare outcome needs more.", s.Questions()[i].Title, least))
		}
	}
	return sentences
}

func (s *Study) exposure(m Members) Exposure { return s.Exposure(m.Thresholds, m.KeyHolders) }

// describeCoverage says how many hospitals each total of a study with questions covers.
func (s *Study) describeCoverage(m Members) string {
	smallest := s.exposure(m).Aggregate
	if smallest < s.WithPatients(m.Thresholds.Parties) {
		return fmt.Sprintf("%d or more hospitals", smallest)
	}
	return fmt.Sprintf("all %s hospitals", words.Number(smallest))
}

// describePopulation says which hospitals' patients the results are about.
func (s *Study) describePopulation(m Members) string {
	helpers, others := s.splitHelpers(append(slices.Clone(m.Others), m.Self))
	if len(helpers) > 0 && s.exposure(m).Aggregate == len(others) {
		slices.Sort(others)
		return fmt.Sprintf("All of this over the patients of %s together.", words.And(others))
	}
	return fmt.Sprintf("All of this over the patients of %s together.", s.describeCoverage(m))
}

// coalitionRisks says how many hospitals together could work out this one's totals.
func (s *Study) coalitionRisks(m Members) (risks []Risk) {
	e := s.exposure(m)
	sentences := s.describeLostBoxes(m.Thresholds, e, m.Self+"'s totals")
	if e.Equivocating > 0 {
		sentences = e.describeEquivocation(m.Self + "'s totals")
	}
	if sentences == nil {
		risks = []Risk{collusionRisk(m, e.Coalition, "own numbers", m.Self+"'s totals")}
	}
	for _, sentence := range sentences {
		risks = append(risks, newRisk(ofCoalitions, sentence, ""))
	}

	exceptions := s.qualifyCoalition(m.Thresholds, e)
	// A group's total may cover as few as FewestHospitals hospitals, so a smaller coalition could subtract its way to one of them.
	if e.smallestCoalition() >= analysis.FewestHospitals && s.Asks() {
		exceptions = append(exceptions, "Fewer can be enough for a group of patients that some hospitals do not have.")
	}
	for _, sentence := range exceptions {
		risk := newRisk(ofCoalitions, sentence, "")
		if s.isAdaptive() && e.smallestCoalition() > s.Colluders { // the smaller coalition that weakens the noise matters more
			risk.Short = ""
		}
		risks = append(risks, risk)
	}
	return risks
}

// collusionRisk says what n of the other hospitals could work out if they combined what they hold. With only one other hospital there
// is nobody to collude with, so it describes what that one could learn by cheating.
func collusionRisk(m Members, n int, held, what string) Risk {
	if len(m.Others) == 1 {
		return cheatingRisk(m, m.Others[0])
	}

	who := "any " + words.Number(n) + " other hospitals"
	if n >= len(m.Others) {
		who = words.And(m.Others)
	}
	return Risk{
		Topic: ofCoalitions,
		Long:  fmt.Sprintf("If %s combine their %s, they can work out %s.", who, held, what),
		Short: fmt.Sprintf("%s together can work out %s.", words.Capital(who), what),
	}
}

// cheatingRisk says what the only other hospital with patients could learn by cheating.
func cheatingRisk(m Members, other string) Risk {
	text := fmt.Sprintf("If %s cheats in its own numbers, it can learn something about single patients of %s.", other, m.Self)
	return newRisk(ofPatients, text, needsTrust)
}

func (task) brief(s *Study, m Members) Brief {
	smallest := s.exposure(m).Aggregate
	b := Brief{
		Leaves: fmt.Sprintf("Only numbers that go into totals over %d or more hospitals.", smallest),
		Seen: []string{"The number of patients, and the average and spread of each item.",
			"The model after each step, and how well it predicts."},
		Risks: s.coalitionRisks(m),
	}
	if program, err := s.Program(m.Thresholds); err == nil && s.Privacy == nil {
		b.Risks = append(b.Risks, s.reconstructionRisk(m, program.Plan().Rounds, "all training patients"))
	}
	return s.briefTraining(m, b)
}

func describeSharedRecords(m Members) string {
	return fmt.Sprintf("The records of %s's patients, split into secret shares. One hospital alone cannot read them.", m.Self)
}

func (sharedTask) brief(s *Study, m Members) Brief {
	return s.briefTraining(m, Brief{
		Leaves: describeSharedRecords(m),
		Seen:   []string{"The model, in the end.", "How many patients each hospital has."},
		Risks:  []Risk{collusionRisk(m, s.exposure(m).Threshold, "secret shares", "the records of "+m.Self+"'s patients")},
	})
}

// reconstructionRisk says what members can do with the exact steps of a training, each of which is computed from a batch.
func (s *Study) reconstructionRisk(m Members, rounds int, batch string) Risk {
	seen := "up to " + words.Count(rounds, "round")
	if rounds == 0 { // they follow from a script's epochs
		seen = "all rounds"
	}
	return Risk{
		Topic: ofPatients,
		Long: "This training has no differential privacy. So other members may reconstruct the data of individual patients from it. " +
			fmt.Sprintf("They see %s, each computed from %s.", seen, batch),
		Short:  "From the totals, any member may reconstruct a patient's whole record, above all an unusual one.",
		Remedy: s.remedyByNoise(m),
	}
}

// briefTraining adds to b what holds for all studies that train a model.
func (s *Study) briefTraining(m Members, b Brief) Brief {
	outcome, items := outcomeOf(s.task)
	b.Items = slices.Clone(items)
	for _, name := range s.VariablesRead() { // those of the outcome, too
		b.Items = words.Add(b.Items, name)
	}
	b.Questions = []string{fmt.Sprintf("How well can a model predict %s from %s?", outcome, words.And(items))}
	if program, err := s.Program(m.Thresholds); err == nil {
		b.Exact = append(b.Exact, Fact{"Numbers sent", []string{fmt.Sprintf("%s in each of at most %d steps.",
			words.Count(program.Values(), "number"), program.Plan().Rounds+2)}}) // with the rounds that standardise and evaluate
	}
	return b
}

// outcomeOf returns what a task predicts, and from which items.
func outcomeOf(t *model.Task) (outcome string, items []string) {
	for _, f := range t.Features {
		items = append(items, f.Column)
	}
	if outcome = t.Label.Column; outcome == "" {
		outcome = t.Label.Rule
	}
	return outcome, items
}

// definitions returns every variable that the study reads, and the population, as the dictionary has them.
func (s *Study) definitions() []Fact {
	facts := []Fact{{"Items", s.defineItems(func(*table.Variable) bool { return true })}}
	for _, p := range s.Variables().Populations {
		if p.Name == s.Population {
			facts = append(facts, Fact{"Patients", []string{p.Name + ": " + p.Condition.String()}})
		}
	}
	return facts
}

// defineItems defines some of the variables that the study reads. One that a formula refers to gets its name beside its label.
func (s *Study) defineItems(isWanted func(*table.Variable) bool) (items []string) {
	d := s.Variables()
	referred := s.populationNames(d)
	for _, v := range d.Only(s.VariablesRead()).Variables {
		if v.Value != nil {
			referred = append(referred, v.Value.Names()...)
		}
	}

	for _, name := range s.VariablesRead() {
		v := d.Find(name)
		if v == nil || !isWanted(v) {
			continue
		}
		shown := *v
		if v.Label != "" && !strings.EqualFold(v.Label, name) && slices.Contains(referred, name) {
			shown.Label += " (" + name + ")"
		}
		items = append(items, definition(&shown))
	}
	return items
}

// definition describes a variable, such as "Age in years, 18 to 110" or "Sex: female, male".
func definition(v *table.Variable) string {
	name := v.Name
	if v.Label != "" {
		name = v.Label
	}
	switch {
	case v.Text:
		name += ": free text, which may name people"
	case v.File != nil:
		name += ": a file (" + strings.Join(v.File, ", ") + ")"
	case len(v.Levels) > 0:
		name += ": " + strings.Join(v.Levels, ", ")
	case v.Date:
		name += ": a date"
	case v.Range == table.NoRange && v.Unit != "":
		name += " in " + v.Unit
	case v.Range == table.NoRange:
		name += ": a number"
	case v.Unit != "":
		name += fmt.Sprintf(" in %s, %v to %v", v.Unit, v.Range[0], v.Range[1])
	default:
		name += fmt.Sprintf(", %v to %v", v.Range[0], v.Range[1])
	}
	if v.Magnitude > 0 && v.Range == table.NoRange {
		name += fmt.Sprintf(", about %v", v.Magnitude)
	} else if v.NinthDecile > 0 && v.Range == table.NoRange {
		name += fmt.Sprintf(", up to about %v for most", v.NinthDecile)
	}
	if v.Value != nil {
		name += " (calculated: " + v.Value.String() + ")"
	}
	return name
}

// describeScheme names the method that hides a hospital's numbers from the others.
func (s *Study) describeScheme(m Members) string {
	switch s.Scheme {
	case protocol.SchemeMasked:
		return "Random masks that cancel out in the total. A quantum computer could undo them."
	case protocol.SchemePaillier:
		plain := "Paillier encryption with a key that no hospital has alone. A quantum computer could undo it."
		if m.TestKey {
			plain = "Paillier encryption with a test key, which anybody can undo."
		} else if m.DealtKey {
			plain = "Paillier encryption with a key that one party made, and may have kept. A quantum computer could undo it."
		}
		if s.Hybrid {
			return plain + " Long lists of numbers use lattice encryption (ring-LWE), whose keys Paillier protects; whoever breaks either can read them."
		}
		return plain
	case SchemeShares:
		return "Secret sharing, and a computation on the shares."
	}
	return "Secret sharing: parts that mean nothing alone."
}
