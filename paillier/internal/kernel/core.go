package kernel

// core is one implementation of the arithmetic. It works on groups of lanes() numbers. A group is 2·digits() rows of lanes() words:
// the low halves and then the high halves, least significant digit first. All methods are constant-time, and dst may alias an
// operand.
type core interface {
	lanes() int   // numbers in a group
	digits() int  // digits of a half; R = 2^(radix·digits)
	radix() int   // bits of a digit, 52 or 64
	scratch() int // words of scratch memory that the methods below need

	// mul sets dst = a·b/R mod N², square dst = a²/R mod N².
	mul(dst, a, b, scratch []uint64)
	square(dst, a, scratch []uint64)
	// split sets dst to the dual form of wide/R mod N², where wide holds ordinary integers below N² in 2·digits() digits. join is
	// the reverse: it sets wide to the canonical integers a/R mod N².
	split(dst, wide, scratch []uint64)
	join(wide, a, scratch []uint64)
	// pick sets lane l of dst to lane l of group index[l] of table. It scans the whole table.
	pick(dst, table, index []uint64)
	// share arranges 2^k consecutive numbers of 2·digits() digits each as a table that all lanes share. pickShared sets lane l of
	// dst to number index[l] of such a table, which it scans in full.
	share(numbers []uint64) []uint64
	pickShared(dst, table, index []uint64)
}

// halfCore is a core that can also compute modulo N, on the low halves of groups: digits() rows in Montgomery form. Its pick also
// accepts tables of such halves.
type halfCore interface {
	core
	mulHalf(dst, a, b, scratch []uint64)
	squareHalf(dst, a, scratch []uint64)
}
