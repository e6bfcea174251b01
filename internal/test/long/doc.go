// Package long scales tests to the time at hand. `go test -short` skips the slow ones, plain `go test` runs a sample of the
// seeds, key sizes and faults of each, and CONSILIUM_LONG=1 runs all of them. A [Search] has no end, and is repeated with fresh
// seeds instead. A test that has no useful sample stands in a file with the build constraint long.
package long
