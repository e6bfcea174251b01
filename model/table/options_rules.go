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

	CurrentRules = AllDigits
)

// Lack reports whether r came before a rule was added.
func (r Rules) Lack(added Rules) bool { return r != 0 && r < added }
