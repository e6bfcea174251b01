package table

import "context"

// This file has the options of the table reader that no table.toml sets.

// Options extends a table's mapping. With the zero value a table is read as its dictionary and table.toml say.
type Options struct {
	// Clip replaces a value outside its variable's range by the nearer end, before other variables are computed from it.
	Clip bool
	// Loaded has the bytes of a pipe or a command that has been read already.
	Loaded []byte
	// RoundsPatients reports whether a home identifies a workbook's patients by 15 digits of their numbers. It is called only for longer
	// numbers. If it is nil, they are rounded unless that merges patients.
	RoundsPatients func() bool
	// Rules are those under which the table's study began.
	Rules Rules
	// AsksDoubts makes decisions of the cells that can be read, but probably mean something else, such as a sodium of 999. It is for a
	// study that has yet to begin.
	AsksDoubts bool
	// Validates says that the table is a helper's, so that its codes must also pass as those of new patients.
	Validates bool
	// IsUnchecked reads damaged text too, as a snapshot of a release up to 0.17.0 may have it.
	IsUnchecked bool
	// GuessedPatient is the column that an import has taken for the patients'. It holds for its snapshot, and for later exports that have it.
	GuessedPatient string
	// PredatesGuess says that a snapshot was taken by a release up to 0.18.0. Its test patients were drawn without a guessed column, so only
	// a private network, which has none, is read with one.
	PredatesGuess bool

	// HasDot tells a draft that a question takes every variable as an input, as y ~ . does.
	HasDot bool
	// ListsCodes tells a draft to make categories of the inputs whose few numbers may be no quantity, such as 0, 1 and 9. It is for the
	// networks that cope with rare and unlisted levels.
	ListsCodes bool
	// Outcomes tells a draft which columns networks predict.
	Outcomes []Outcome
	// Named tells a draft which columns the questions name, if it goes to other hospitals. Other drafts have them in Mapping.Asked.
	Named []string
	// LeavesMargin tells a draft that other hospitals' patients must fit its ranges, and that wider ranges cost no noise.
	LeavesMargin bool
	// WithoutRanges tells a draft to keep only names, kinds and common levels, for a network with adaptive = TRUE.
	WithoutRanges bool
	// Refuses tells a draft which columns must leave no trace in it. It may be nil.
	Refuses func(header string) bool
	// Selects chooses those variables of a draft that it keeps. If it is nil or returns nil, all are kept.
	Selects func(all *Dictionary, left []LeftOut) []string
	// KeepsSpelling tells a draft to name variables exactly as their columns, where formulas allow that.
	KeepsSpelling bool

	// Training is set if all questions are networks. The reader then settles some findings that a person would have to decide.
	Training *Training
	// HasStatistics is set if a question is no network. Its standard errors then assume that each row is another patient.
	HasStatistics bool
	// Events has the outcomes of all questions, as expressions.
	Events []string
	// FollowUps has those that are survival times.
	FollowUps []FollowUp
	// Tolerance is set for a network with tolerant = TRUE or adaptive = TRUE. Unlike Training, it changes values.
	Tolerance *Tolerance
	// Rho is the ρ of zCDP that a private network spends, which decides how small a heap it finds. 0 stands for that of ε = 3.
	Rho float64

	isNew bool            // see [ReadNew]
	only  string          // see [Layout.ReadAlso]
	ctx   context.Context // ends the reading of a large file; may be nil
}

// interruption returns the error of a cancelled reading. It looks only once in many steps, such as rows.
func (o *Options) interruption(step int) error {
	const stepsPerLook = 4096
	if o.ctx == nil || (step+1)%stepsPerLook != 0 {
		return nil
	}
	return o.ctx.Err()
}

// NoRange is the range of every number in a draft [Options.WithoutRanges].
var NoRange = [2]float64{-1 << 32, 1 << 32}

// FixedMissing has the spellings of a missing value in such a draft, whichever its table has. Stored dictionaries are recognised by it, so
// it never changes.
var FixedMissing = []string{
	"", "na", "n/a", "n.a.", "nan", "nil", "null", "(null)", "<na>", `\n`, ".", "missing", "fehlt",
	"#n/a", "#nv", "#null!", "#div/0!", "#value!", "#wert!", "#ref!", "#bezug!", "#name?", "#num!", "#zahl!",
}

// Training has the variables of a study that only trains networks.
type Training struct {
	Used     []string // nil: all
	Decisive []string // those in an outcome or a subset
	Events   []string // the outcomes as expressions, such as stay > 14; nil for a study that has begun without this check
}

// Outcome is a column that a network predicts.
type Outcome struct {
	Name     string // as the question spells it
	IsFactor bool   // it is written factor(y)
	IsShared bool   // a question also uses it in another way, for which a number has to stay a number
}

// ConstantReason begins the reason for leaving out a column that has one value in all rows.
const ConstantReason = "all rows have "
