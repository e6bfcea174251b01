package budget

// Sentence is [Bill.Sentence] for a cost of rho.
//
// Deprecated: use [Bill.Sentence].
func Sentence(home string, rho float64) (string, error) { return Cost{Rho: rho}.bill().Sentence(home) }

// Afford is [Bill.Afford] for a cost of rho.
//
// Deprecated: use [Bill.Afford].
func Afford(home, study string, rho float64) error {
	return Cost{Study: study, Rho: rho}.bill().Afford(home)
}

// Pay is [Bill.Pay] for a cost of c.Rho.
//
// Deprecated: use [Bill.Pay].
func Pay(home string, c Cost) error { return c.bill().Pay(home) }

// Recall is [Bill.Recall] for a cost of c.Rho.
//
// Deprecated: use [Bill.Recall].
func Recall(home string, c Cost) error { return c.bill().Recall(home) }
