package table

// Tolerance says how a table is read for a network with tolerant = TRUE. It names the variables that are no plain inputs, as the question
// spells them.
type Tolerance struct {
	Outcome []string    // all names on the left of the formula
	Role    OutcomeRole // of these, apart from Times
	Times   []string    // in the time of Surv()
	Event   string      // the outcome as an expression, without Surv() or factor()

	// A replaced value must not decide who is in the study, so these variables keep their invalid values.
	Selecting  []string // in a subset, or under complete
	Population string   // the name of the study's population in the dictionary, or ""

	// Codes has, by input, further numbers that mean missing, although the range includes them.
	Codes map[string][]float64

	Predicts bool // the rows are new patients, and enter no sum
	// IsPrivate is for adaptive = TRUE. No value then depends on another patient's, since noise covers only a patient's own contribution.
	IsPrivate bool
	// OpenLevels says that an input's synonyms are read as its levels, and that its other texts are kept in [Table.Unlisted].
	OpenLevels bool
}

// OutcomeRole says how an outcome's variables enter the sums.
type OutcomeRole int

const (
	AsWritten  OutcomeRole = iota // as a quantity or as classes, whichever the dictionary has
	AsClasses                     // in factor(), or as the event of Surv()
	AsCompared                    // only through the result of a comparison, such as stay > 7
)

// Fate says what a tolerant reading has made of a value.
type Fate uint8

const (
	Valid       Fate = iota // or missing in the export
	Nearest                 // a number out of range has become the nearest valid one
	AtLimit                 // a text such as "> 89" has become its limit
	Unknown                 // an unknown level or any other text has become a gap, or is [Unlisted]
	MissingCode             // a code such as 999 has become a gap
	Dropped                 // it has become a gap because most of the column is out of range
	AsRecorded              // a number out of range stays, since only its rank or a comparison is used
)

// IsGap reports whether the value has become a gap.
func (f Fate) IsGap() bool { return f == Unknown || f == MissingCode || f == Dropped }

// IsSuspect reports whether many values with this fate suggest another unit, language or column.
func (f Fate) IsSuspect() bool { return f == Nearest || f == Unknown || f == Dropped }
