package table

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// This file finds the patients' column where no header names it. That is a declared identifier whose values are mostly distinct, or a
// column of labels or serial numbers whose repeated values join rows that agree in sex, age or the like. The rows of a facility disagree.
// The guess errs towards joining rows: that costs some precision, whereas ε would otherwise cover a row and not a patient.

// These patterns match the words of a header.
var (
	// recordName is that of a medical record's number, and counts as a declaration.
	recordName = regexp.MustCompile(`(^| )(mrn|mrd|uhid|ipp|nhc|hn|pid)( |$)|^(mr|record|chart|dossier)( no| nr| number)?$|` +
		`^(n|no|nr|num|numero) (de )?(dossier|historia)`)
	keyName = regexp.MustCompile(`(^| )(id|token|pseudonym)( |$)|.(identifier|key)$`)
	// numberName is that of an identifier or of a count.
	numberName = regexp.MustCompile(`.( nr| no| num| nbr|number|nummer)$`)
	// bearerName is that of a person's label or number.
	bearerName = regexp.MustCompile(`^(case|person|member|client|recipient|donor|mother|infant|child)( (id|nr|no|num|number|code))?$`)
	// otherName is that of something which patients share, or of a measurement, although its rows may agree.
	otherName = regexp.MustCompile(`(^| )(` + places + `|` + professionWords + `|room|bed|type|group|pair|set|match(ed)?|` +
		`(first|given|fore|vor) ?name|weight|income|salary|costs?|charges?|count)( ?(id|no|nr|num|number|code|name))?$|diagnos`)

	ageName   = regexp.MustCompile(`(^| )(age|alter|edad|eta|idade|leeftijd|wiek)( |$)`)
	traitName = regexp.MustCompile(`sex$|^sex[eo]?( |$)|gender|geschlecht|geslacht|sesso|^(is )?(fe)?male$|^(race|ethnicity|dob|yob)$|` +
		`birth ?(date|day|year)|(date|year) of birth|geburts(datum|jahr|tag)|blood ?(group|type)`)
)

const (
	maxKeyColumns = 12 // columns whose rows are compared, each of which takes 16 bytes a row
	maxTraits     = 6
	maxCounts     = 200 // the distinct values that a column of small counts can have

	minAgreement = 0.8  // the share of a column's patients whose rows must agree in each trait
	maxCommon    = 0.85 // a trait in which more neighbouring patients agree proves nothing
	maxChance    = 1e-4 // with which the rows of different patients would agree as well
	maxAgeing    = 15   // years between two rows of a patient

	mixer = 0x9e3779b97f4a7c15 // sets apart the hashes of similar texts
)

// keyColumn is a column that may identify patients.
type keyColumn struct {
	patientIndex
	isDeclared bool
	isKey      bool     // its header is an identifier's
	isLabel    bool     // its values are no quantities, but texts or codes with leading zeros
	mark       byte     // decimal
	order      []uint64 // by row below the names: the cell's number, or else a hash
}

func (s *sheet) keyColumn(at int) *keyColumn {
	c := &keyColumn{patientIndex: patientIndex{at: at, column: s.names[at], ambiguous: true, isGuessed: true}, mark: s.usualMark()}
	c.isDeclared = recordName.MatchString(wordsOf(c.column))
	c.isKey = isKeyName(c.column)
	return c
}

func (c *keyColumn) add(cells [][]byte) {
	c.patientIndex.add(cells)
	order := c.keys[len(c.keys)-1] * mixer
	if order != 0 {
		if x, isWhole := c.wholeNumber(trim(cells[c.at])); isWhole {
			order = math.Float64bits(x)
		}
	}
	c.order = append(c.order, order)
}

// wholeNumber also reads 5007.0 and 5,007, as pandas and Excel may write a serial number.
func (c *keyColumn) wholeNumber(cell []byte) (x float64, ok bool) {
	x, ok = parseAnyNumber(cell, c.mark)
	return x, ok && x >= 0 && x == math.Trunc(x)
}

// guessPatients looks for the patients' column, unless a header has named it. d may be nil.
func (s *sheet) guessPatients(m *Mapping, d *Dictionary) *patientIndex {
	known := s.patients
	switch {
	case m.Patient != "", m.Options.Rules.Lack(ByPolls), known != nil && !known.ambiguous:
		return nil
	case known.repeats() && m.Options.GuessedPatient == "": // one repeated id must not undo what an import has settled
		return nil
	case m.Options.isNew && m.Row != rowMerge: // new patients are scored row by row
		return nil
	}

	var all []*keyColumn
	var settled *keyColumn
	var traits []*trait
	if at, count := s.find(m.Options.GuessedPatient); count > 0 && m.Options.GuessedPatient != "" {
		settled = s.keyColumn(at)
		all = append(all, settled)
	} else if m.Stored == NotStored || m.Options.PredatesGuess {
		traits = s.traits()
		all = s.keyColumns(traits != nil)
	}
	for _, at := range s.declaredColumns(m, d) {
		c := s.keyColumn(at)
		c.isDeclared, c.isKey = true, false
		all = append(all, c)
	}
	if all == nil {
		return nil
	}

	_ = s.walk(func(_, _ int, cells [][]byte) { // classifyRows has read all rows without an error
		for _, c := range all {
			c.add(cells)
		}
		for _, t := range traits {
			t.add(cells)
		}
	})

	all = slices.DeleteFunc(all, func(c *keyColumn) bool {
		c.count(s.roles)
		if known != nil && known.patients < c.patients {
			return true
		}
		return c != settled && !(c.repeats() && 2*c.unnamed <= c.rows && c.joinsPatients(s.roles, traits))
	})
	if len(all) == 0 {
		return nil
	}
	return new(slices.MinFunc(all, func(a, b *keyColumn) int { return a.patients - b.patients }).patientIndex)
}

func wordsOf(header string) string { return strings.Join(headingWords(header), " ") }

func isKeyName(header string) bool {
	words := wordsOf(header)
	return recordName.MatchString(words) || keyName.MatchString(words) || numberName.MatchString(words) || bearerName.MatchString(words)
}

// declaredColumns returns the columns that a dictionary reads as identifiers. d may be nil.
func (s *sheet) declaredColumns(m *Mapping, d *Dictionary) (columns []int) {
	if d == nil {
		return nil
	}
	for i := range d.Variables {
		v := &d.Variables[i]
		if !v.Identifier {
			continue
		}
		if header, isMapped := m.KeyedBy(d).Column[v.Name]; isMapped {
			columns = append(columns, s.columnsWhere(func(name string) bool { return name != "" && name == strings.TrimSpace(header) })...)
		} else if match := PairHeadings([]SoughtVariable{v.sought()}, s.names, Unqualified)[0]; !match.IsAmbiguous {
			columns = append(columns, match.Columns...)
		}
	}
	return columns
}

// keyColumns returns the columns whose first cells are labels, or serial numbers for which a header or a trait could speak.
func (s *sheet) keyColumns(hasTraits bool) (columns []*keyColumn) {
	const sampledCells = 1_000_000

	samples := make([]map[string]bool, len(s.names))
	for at, header := range s.names {
		_, unit := LabelAndUnit(header)
		words := wordsOf(header)
		isOther := otherName.MatchString(words) || ageName.MatchString(words) || traitName.MatchString(words)
		if header != "" && (isKeyName(header) && !otherName.MatchString(words) || unit == "" && !isOther) {
			samples[at] = map[string]bool{}
		}
	}
	s.sample(s.start, min(formatSampleSize, sampledCells/max(1, len(s.names))), func(cells [][]byte) {
		for at, cell := range cells[:min(len(cells), len(samples))] {
			if cell = trim(cell); samples[at] != nil && len(cell) > 0 && !samples[at][string(cell)] && !isMissingWord(cell) {
				samples[at][string(cell)] = true
			}
		}
	})

	for at, values := range samples {
		if len(values) >= minToJudge {
			if c := s.keyColumn(at); c.holdsKeys(values) && (hasTraits || c.isKey || c.isLabel) {
				columns = append(columns, c)
			}
		}
	}
	slices.SortStableFunc(columns, func(a, b *keyColumn) int { return len(samples[b.at]) - len(samples[a.at]) })
	return columns[:min(len(columns), maxKeyColumns)]
}

// measuredText matches a number with decimals or with a unit, a limit, a band, and a time of the day.
var measuredText = regexp.MustCompile(`^[-+<>≤≥=\[( ]*\d*([.,:]\d+)+( ?\D+)?$|^[-<>≤≥\[(]|^\d+ \D+$`)

// holdsKeys reports whether some distinct values are labels or serial numbers, and no measurements or dates. It sets isLabel, and clears
// isKey for what may be a count.
func (c *keyColumn) holdsKeys(values map[string]bool) bool {
	var numbers []float64
	var formats cellFormats
	measured := 0
	for text := range values {
		if x, isWhole := c.wholeNumber([]byte(text)); isWhole {
			numbers = append(numbers, x)
			formats.addInteger([]byte(text))
		} else if _, isDate := splitDate([]byte(text)); isDate || measuredText.MatchString(text) {
			measured++
		}
	}

	c.isLabel = 2*len(numbers) < len(values) || 2*formats.codes > len(values)
	switch {
	case 5*measured > len(values), 2*formats.compact > len(values):
		return false
	case c.isLabel, c.isDeclared:
		return true
	}

	// A measurement thins out towards its ends. Serial numbers follow each other, are spread evenly, or are too long to have been measured.
	slices.Sort(numbers)
	quantile := func(percent int) float64 { return numbers[len(numbers)*percent/100] }
	consecutive := 0
	for i := range numbers[1:] {
		if numbers[i+1]-numbers[i] == 1 {
			consecutive++
		}
	}
	const maxEvenSpread = 2.1 // it is 1.8 for a uniform distribution, and 2.4 for a normal one
	isEven := quantile(95)-quantile(5) < maxEvenSpread*(quantile(75)-quantile(25))
	isCalledKey := keyName.MatchString(wordsOf(c.column))
	c.isKey = isCalledKey || c.isKey && (quantile(5) >= 1000 || len(numbers) > maxCounts)
	return isCalledKey || 4*consecutive > 3*len(numbers) || isEven || quantile(50) >= 1e7
}

// trait is a column that hardly changes between the rows of a patient.
type trait struct {
	at     int
	isAge  bool
	values []float64 // by row below the names: an age, or a text's hash; NaN for a gap
}

func (s *sheet) traits() (all []*trait) {
	// Whatever its header, a column of the two sexes is one. A third letter shows other codes, among which M may be "moderate".
	const female, male, other = 1, 2, 4
	found := make([]int, len(s.names))
	s.sample(s.start, 10*minToJudge, func(cells [][]byte) {
		for at, cell := range cells[:min(len(cells), len(found))] {
			switch cell = trim(cell); {
			case len(cell) == 0 || len(cell) > len("maennlich") || cell[0] < 'A':
			case areSynonyms(string(cell), "female"):
				found[at] |= female
			case areSynonyms(string(cell), "male"):
				found[at] |= male
			case len(cell) == 1:
				found[at] |= other
			}
		}
	})

	for at, header := range s.names {
		words := wordsOf(header)
		_, unit := LabelAndUnit(header)
		isAge := ageName.MatchString(words) && !notInYears.MatchString(words+" "+strings.ToLower(unit))
		if (isAge || found[at] == female|male || traitName.MatchString(words)) && len(all) < maxTraits {
			all = append(all, &trait{at: at, isAge: isAge})
		}
	}
	return all
}

var (
	notInYears  = regexp.MustCompile(`day|week|month|tage|woche|monat`)
	firstNumber = regexp.MustCompile(`\d+`)
)

func (t *trait) add(cells [][]byte) {
	x := math.NaN()
	if t.at < len(cells) {
		switch cell := trim(cells[t.at]); {
		case len(cell) == 0 || isMissingWord(cell):
		case !t.isAge:
			x = float64(hashOf(bytes.ToLower(cell)) * mixer)
		case parseDigits(cell) >= 0:
			x = float64(parseDigits(cell))
		case hasDigit(cell): // a band, a limit or a fraction
			x = float64(parseDigits(firstNumber.Find(cell)))
		}
	}
	t.values = append(t.values, x)
}

// compare counts the steps from one of some rows to the next in which both have a value, and those of them in which they agree.
func (t *trait) compare(rows []int, tolerance float64) (steps, agreeing int) {
	last := math.NaN()
	for _, row := range rows {
		x := t.values[row]
		if math.IsNaN(x) {
			continue
		}
		if !math.IsNaN(last) {
			steps++
		}
		if math.Abs(x-last) <= tolerance {
			agreeing++
		}
		last = x
	}
	return steps, agreeing
}

// test reports whether the rows of most groups agree and, if so, about the probability that they do so by chance. Equal
// values of a measurement, such as a hormone, agree no better than neighbouring ones.
func (t *trait) test(groups [][]int, tolerance float64) (agrees bool, chance float64) {
	var firsts []int
	var repeated, alike, allSteps, allAgreeing int
	for _, group := range groups {
		firsts = append(firsts, group[0])
		if steps, agreeing := t.compare(group, tolerance); steps > 0 {
			repeated++
			allSteps += steps
			allAgreeing += agreeing
			if 10*agreeing >= 9*steps { // one of many rows may be mistyped
				alike++
			}
		}
	}

	agrees = float64(alike) >= minAgreement*float64(repeated)
	steps, agreeing := t.compare(firsts, tolerance)
	common := float64(agreeing+1) / float64(steps+1)
	if !agrees || common > maxCommon || !(float64(allAgreeing) > common*float64(allSteps)) {
		return agrees, 1
	}

	// This is the likelihood ratio of one rate of agreement against two. Either may rest on few steps, if the trait is mostly missing.
	apart := logLikelihood(allAgreeing, allSteps) + logLikelihood(agreeing, steps)
	return true, math.Exp(logLikelihood(allAgreeing+agreeing, allSteps+steps) - apart)
}

// logLikelihood is that of k successes in n trials, at their own rate.
func logLikelihood(k, n int) float64 {
	if k == 0 || k == n {
		return 0
	}
	rate := float64(k) / float64(n)
	return float64(k)*math.Log(rate) + float64(n-k)*math.Log(1-rate)
}

// groups returns the rows of each value, in the order of the values. Each value's rows are shuffled, since those of a table that is sorted
// by age would otherwise follow each other in age.
func (c *keyColumn) groups(roles []role) (groups [][]int) {
	var rows []int
	for index, key := range c.keys {
		if key != 0 && roles[index] == roleCounted {
			rows = append(rows, index)
		}
	}
	slices.SortFunc(rows, func(a, b int) int {
		return cmp.Or(cmp.Compare(c.order[a], c.order[b]), cmp.Compare(c.keys[a], c.keys[b]), cmp.Compare(shuffled(a), shuffled(b)))
	})

	start := 0
	for i, row := range rows {
		if i+1 == len(rows) || c.keys[rows[i+1]] != c.keys[row] {
			groups = append(groups, rows[start:i+1])
			start = i + 1
		}
	}
	return groups
}

func shuffled(row int) uint64 { return rand.NewPCG(uint64(row), mixer).Uint64() }

// joinsPatients reports whether the rows of each value are one patient's. Traits that agree beyond chance show that, whatever the
// others do, since these may be a donor's or an infant's. Without such evidence, the values must be many, and have few rows each.
func (c *keyColumn) joinsPatients(roles []role, traits []*trait) bool {
	groups := c.groups(roles)
	rows := c.rows - c.unnamed
	largest := len(slices.MaxFunc(groups, func(a, b []int) int { return len(a) - len(b) }))
	isMostlyDistinct := len(groups) >= fewPatients && 2*(len(groups)-1) > rows-largest // however many rows one patient has
	if c.isDeclared && isMostlyDistinct {
		return true
	}

	chance, allAgree := 1.0, true
	for _, t := range traits {
		agrees, own := t.test(groups, 1)
		if t.isAge && !agrees {
			agrees, own = t.test(groups, maxAgeing)
		}
		chance *= own
		allAgree = allAgree && agrees
	}

	hasFewRows := len(groups) >= 5*fewPatients && rows < maxRowsPerPatient*len(groups)
	hasCommonLevel := largest >= minPrivateSharers && 20*largest > rows // as a list of diagnoses has, or "none" among remarks
	switch {
	case chance <= maxChance, c.isKey && isMostlyDistinct:
		return true
	case c.isKey:
		return hasFewRows && (allAgree || bearerName.MatchString(wordsOf(c.column)))
	}
	return c.isLabel && hasFewRows && allAgree && !hasCommonLevel
}

// reportGuess says that the patients' column is a guess, or that a snapshot is read without the one that it would have today.
func (o *loader) reportGuess() {
	if p := o.sheet.patients; p.repeats() && p.isGuessed {
		o.report.add(Finding{
			Message: fmt.Sprintf("the column %s is taken to identify patients", tomlText(p.column)),
			Hint:    `patient = "…" in table.toml names another, or "none"`,
		})
	}

	if p := o.sheet.declined; p != nil {
		f := Finding{
			Message: fmt.Sprintf("the column %s looks like a patient's number, and some of its values repeat", tomlText(p.column)),
			Answers: []Answer{setting("it is one", "patient", p.column), setting("it is not", "patient", "none")},
		}
		if isKeyName(p.column) {
			o.doubt(f)
		} else {
			o.report.add(f)
		}
	}
}
