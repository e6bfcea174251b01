package paillier

import "runtime"

// perThread returns the number of residues for each thread, rounded up to a multiple of lanes, for work that is cheaper in large
// parts.
func perThread(count int) int {
	threads := runtime.GOMAXPROCS(0)
	return ((count+threads-1)/threads + lanes - 1) / lanes * lanes
}
