package feature

import (
	"cmp"
	"fmt"
	"slices"
)

// CompareVersions orders versions by their numbers, so that 0.10.0 follows 0.9.0. Texts that are no versions come first.
func CompareVersions(a, b string) int {
	numbers := func(version string) []int {
		var r release
		_, _ = fmt.Sscanf(version, "%d.%d.%d", &r[0], &r[1], &r[2])
		return r[:]
	}
	return cmp.Or(slices.Compare(numbers(a), numbers(b)), cmp.Compare(a, b))
}
