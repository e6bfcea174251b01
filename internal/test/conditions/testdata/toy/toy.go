// Package toy has a condition of each kind, for the tests of the command.
package toy

import "slices"

const isStrict = true && !false

func admits(age int, hasConsent bool, err error) bool {
	if err != nil || !(age >= 18 && hasConsent) {
		return false
	}
	switch {
	case age > 110:
		return isStrict && age < 120
	}
	return !slices.ContainsFunc([]int{99}, func(barred int) bool { return age > 0 && age == barred })
}
