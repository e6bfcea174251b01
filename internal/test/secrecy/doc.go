// Package secrecy has the checks that tests of secrecy share: a value is fresh ([Pool]), it depends on all of its seed
// ([DependsOnSeed], [DependsOnRandom]), and shares are independent ([Independent]).
//
// These are necessary conditions, which catch randomness that is constant, public, short or reused. They cannot show that a value is
// pseudorandom. Command breaks checks that the tests which use them do fail.
//
// Sums stay right when secrecy breaks, so code that draws, derives or erases a secret needs such a test, and a break that makes it fail.
package secrecy
