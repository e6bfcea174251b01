package main

import "fmt"

// pickRows is the number of table rows that are scanned at once, one per available register.
const pickRows = 10

// fmaPicks emits the constant-time lookups in a table of groups and in a shared table. Both load every entry and mask those that
// are not selected.
func (a *assembler) fmaPicks() {
	const index, number, one, chosen, found = "Y10", "Y11", "Y12", "Y13", "Y14"
	a.function("pickFMA", "dst, table, index *uint64, entries, rows int", 5)
	a.pickArguments()
	a.op("MOVQ BX, R8")
	a.op("SHLQ $5, R8") // bytes of an entry
	a.op("VMOVDQU (AX), %s", index)
	a.ones(one)

	// number counts the entries. one holds −1 in each lane, so subtracting it increments the count.
	a.label("pick_rows")
	a.op("MOVQ SI, R9")
	a.op("MOVQ entries+24(FP), CX")
	a.clearRows(number)

	a.label("pick_entry")
	a.op("VPCMPEQQ %s, %s, %s", number, index, chosen)
	for k := range pickRows {
		a.op("VPAND %d(R9), %s, %s", k*fmaRow, chosen, found)
		a.op("VPOR %s, Y%d, Y%d", found, k, k)
	}
	a.op("VPSUBQ %s, %s, %s", one, number, number)
	a.op("ADDQ R8, R9")
	a.op("DECQ CX")
	a.op("JNZ pick_entry")
	a.storeRows("pick_rows", true)

	a.function("pickSharedFMA", "dst, table, index *uint64, fours, rows int", 5)
	a.comment("four entries of a digit are a row, of which a permutation takes the right one to each lane")
	const places = "Y15"
	a.pickArguments()
	a.op("VMOVDQU (AX), %s", index)
	a.ones(one)
	// VPERMD selects 32-bit words. Entry e = index mod 4 of a row has the words 2e and 2e+1, and index/4 says which row has it.
	a.op("VPSRLQ $62, %s, %s", one, places) // 3
	a.op("VPAND %s, %s, %s", places, index, places)
	a.add(places, places) // the lower word of a lane; the upper one is the next
	a.op("VPSUBQ %s, %s, %s", one, places, found)
	a.op("VPSLLQ $32, %s, %s", found, found)
	a.op("VPOR %s, %s, %s", found, places, places)
	a.op("VPSRLQ $2, %s, %s", index, index)

	a.label("shared_rows")
	a.op("MOVQ fours+24(FP), CX")
	a.clearRows(number)

	a.label("shared_entries")
	a.op("VPCMPEQQ %s, %s, %s", number, index, chosen)
	for k := range pickRows {
		a.op("VPERMD %d(SI), %s, %s", k*fmaRow, places, found)
		a.op("VPAND %s, %s, %s", chosen, found, found)
		a.op("VPOR %s, Y%d, Y%d", found, k, k)
	}
	a.op("VPSUBQ %s, %s, %s", one, number, number)
	a.op("ADDQ $%d, SI", pickRows*fmaRow)
	a.op("DECQ CX")
	a.op("JNZ shared_entries")
	a.storeRows("shared_rows", false)
}

// pickArguments loads dst to DI, table to SI, index to AX and rows to BX.
func (a *assembler) pickArguments() {
	a.op("MOVQ dst+0(FP), DI")
	a.op("MOVQ table+8(FP), SI")
	a.op("MOVQ index+16(FP), AX")
	a.op("MOVQ rows+32(FP), BX")
}

// ones sets a register to −1 in each lane.
func (a *assembler) ones(register string) { a.op("VPCMPEQQ %s, %s, %s", register, register, register) }

// clearRows zeroes the counter of entries and the registers that collect the selected rows.
func (a *assembler) clearRows(number string) {
	a.clear(number)
	for k := range pickRows {
		a.clear(fmt.Sprintf("Y%d", k))
	}
}

// storeRows stores the selected rows and advances to the next block of rows. byEntry is set for a table of groups, in which SI must
// advance within the first entry.
func (a *assembler) storeRows(loop string, byEntry bool) {
	for k := range pickRows {
		a.op("VMOVDQU Y%d, %d(DI)", k, k*fmaRow)
	}
	if byEntry {
		a.op("ADDQ $%d, SI", pickRows*fmaRow)
	}
	a.op("ADDQ $%d, DI", pickRows*fmaRow)
	a.op("SUBQ $%d, BX", pickRows)
	a.op("JNZ %s", loop)
	a.finish()
}
