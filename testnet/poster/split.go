package poster

import "gonum.org/v1/gonum/mathext/prng"

// splitSeed is the seed of the poster's split.
const splitSeed = 42

// posterSplit divides the 442 rows of diabetes442 as the poster does. There are 50 test rows, and 130 training rows for each of
// three hospitals; two rows are left over. Rows are numbered from 0. The authors permuted the rows, and chose the test rows by a
// second permutation, with numpy's legacy generator, seed 42. So the rows follow from the seed, and need no file.
func posterSplit() (test []int, hospitals [3][]int) {
	const rows, tests, each = 442, 50, 130
	random := prng.NewMT19937() // as numpy.random.RandomState
	random.Seed(splitSeed)
	order := permutation(random, rows)
	chosen := permutation(random, rows)[:tests]
	isTest := make([]bool, rows)
	for _, place := range chosen {
		isTest[place] = true
		test = append(test, order[place])
	}
	var train []int
	for place, row := range order {
		if !isTest[place] {
			train = append(train, row)
		}
	}
	for i := range hospitals {
		hospitals[i] = train[i*each : (i+1)*each]
	}
	return test, hospitals
}

// permutation returns 0…n−1 in the order of RandomState.permutation. That is Fisher and Yates from the end, with numbers drawn
// under a mask until one is small enough.
func permutation(random *prng.MT19937, n int) []int {
	list := make([]int, n)
	for i := range list {
		list[i] = i
	}
	for i := n - 1; i > 0; i-- {
		mask := uint32(1)
		for mask < uint32(i) {
			mask = mask<<1 | 1
		}
		j := random.Uint32() & mask
		for j > uint32(i) {
			j = random.Uint32() & mask
		}
		list[i], list[j] = list[j], list[i]
	}
	return list
}
