package reference

import "consilium/model/table"

// Split divides each table by its HeldBack, for scoring a network that holds back no patients itself.
func Split(tables []*table.Table) (train, test []*table.Table) {
	for _, own := range tables {
		train = append(train, own.Select(func(row int) bool { return !own.HeldBack[row] }))
		test = append(test, own.Select(func(row int) bool { return own.HeldBack[row] }))
	}
	return train, test
}
