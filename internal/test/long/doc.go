// Package long scales tests to the time at hand. `go test -short` skips the slow ones, plain `go test` runs a sample of the
// seeds, key sizes and faults of each, and CONSILIUM_LONG=1 runs all of them. A [Search] has no end, and is repeated with fresh
// seeds instead. A test that has no useful sample stands in a file with the build constraint long.
//
// Mark a test by what it costs. Step test of the gate runs what -short has skipped or shortened, and is incomplete if it skips one too.
//
//   - It starts processes, or computes for more than a fraction of a second: [SkipIfShort], or [SkipIfShortUnlessRacing].
//   - It does less under -short: [Short] or seeds.Check, in place of testing.Short and rapid.Check.
//   - It takes seconds: [SkipUnlessSlow]. It starts PyTorch or R: [Torch] or [SkipUnlessInterpreters].
//   - It draws its cases: [Seed], [Seeds], [Some] or [Search]. Step seeds repeats it, and prints each seed for CONSILIUM_SEED. To repeat
//     a search or the drawn tables, add CONSILIUM_LONG=1 and -tags long.
//   - It needs all sizes or many seeds: [Run] or [SkipUnlessLong], for step long. Beyond two minutes, add [Thin] or [Size].
package long
