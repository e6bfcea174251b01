package table

// Rules numbers the rules by which a table is read. A study keeps those under which it began, and its home stores their number. The zero
// value stands for the current ones.
type Rules int

// Each number is named after what it has added.
const (
	FirstRules  Rules = 1 + iota
	ByCloseness       // columns are paired by the closeness of their headings; limits, codings and decimal marks need decisions
	Corrections       // the cells of workbooks are corrected; a lone level needs a decision
	AllDigits         // a workbook's patients are known by all digits of their numbers, and not by 15
	TickedBoxes       // lists of codes such as "1,3" are no decimals; this number is for a home that goes on without AllDigits
	TickedBoxesAndAllDigits
	ByPolls // no few cells decide a format, and the patients' column is guessed; this number too is for a home without AllDigits
	ByPollsAndAllDigits

	CurrentRules = ByPollsAndAllDigits
)

// Lack reports whether r came before a rule was added.
func (r Rules) Lack(added Rules) bool { return r != 0 && r < added }

// RoundPatients reports whether r knows a workbook's patients by 15 digits of their numbers.
func (r Rules) RoundPatients() bool { return r.Lack(AllDigits) || r == TickedBoxes || r == ByPolls }
