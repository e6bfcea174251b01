package analysis

import (
	"consilium/model/formula"
	"consilium/model/table"
)

// checkIdentifiers refuses an identifier anywhere but in cluster = id and (1 | id). Its serial numbers mean nothing, and a condition on
// them would single out a patient.
func checkIdentifiers(e formula.Expr, d *table.Dictionary) error {
	if e.Kind == formula.Name {
		if v := d.Find(e.Text); v != nil && v.Identifier {
			return e.Errorf("%s is an identifier, which only groups rows: write cluster = %[1]s or (1 | %[1]s), or leave it out", v.Name)
		}
		return nil
	}

	arguments := e.Args
	if e.Kind == formula.Operator && len(arguments) == 2 {
		left, right := arguments[0], arguments[1]
		groups := e.Text == "=" && left.Text == optionCluster || e.Text == "|" && left.Kind == formula.Number
		switch {
		case groups && right.Kind == formula.Name:
			return nil
		case e.Text == "=": // the name of an argument is no variable
			arguments = arguments[1:]
		}
	}

	for _, argument := range arguments {
		if err := checkIdentifiers(argument, d); err != nil {
			return err
		}
	}
	return nil
}
