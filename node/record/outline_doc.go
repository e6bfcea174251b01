package record

// This file reads the two files of a home that get a line for every sum: the audit record, and the ledger of sums. After a long
// training nearly all their lines repeat an earlier one but for a few fields. What remains without those fields is the line's pattern,
// and each pattern is decoded only once.
//
// [Outline] and [OutlineSums] fold the repetitions away. [EachSum] visits every sum, as the guard against differencing needs.
