// Command breaks tests the tests of secrecy. A break is a small change to the product that leaves honest sums right and gives a secret
// away. The command applies each break through the -overlay flag of go test, so no file is modified, and checks that its tests fail:
//
//	go run ./internal/test/breaks [-list FILE] [NAME...]
//
// It runs the named breaks, or all. A name may be a pattern, such as 'shamir-*'. The exit code is 1 if a break does not apply or does
// not compile, if one of its tests passes with it, or if one does not pass without it.
//
// The list, by default breaks.toml in this folder, has one table for each break:
//
//	[[break]]
//	name = "box-one-nonce"
//	property = "No two chunks of a box have the same nonce."
//	file = "protocol/deal_box.go"
//	old = 'PutUint64(nonce[4:], uint64(i))'
//	new = 'PutUint64(nonce[4:], 0)'
//	package = "./protocol"
//	tests = ["TestNoKeystreamOfABoxRepeats"]
//
// The old text must occur exactly once in the file. A table [[break.also]] with file, old and new adds a further edit. The tests are
// short tests of the package. They should check the property itself, because a vector can be regenerated along with a fault.
//
// To try a new break, leave out tests. The command then runs the short tests of the package up to the first failure and prints its
// name, or reports that the break has survived. If that test compares with a vector, leave it out by GOFLAGS=-skip=NAME. In breaks.toml
// every break must name its tests in the end.
package main
