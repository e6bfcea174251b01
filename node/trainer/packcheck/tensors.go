package packcheck

import (
	"encoding/binary"
	"math"
	"os"

	"consilium/node/trainer/reads"
)

const (
	maxRuns       = 1 << 20   // of a model that are sought; a larger model shows only longer copies
	minReadOfFile = 256 << 10 // bytes, until maxRead are spent on the folder
)

// run is a few consecutive values, which is enough to tell a copy from a coincidence.
type run [4]float32

// isTelling excludes what a model and a file share by chance: repeated values, and those that only rise or fall, like an index.
func (r run) isTelling() bool {
	for i, x := range r {
		if size := math.Abs(float64(x)); x != 0 && !(size > 1e-9 && size < 1e9) || x == r[(i+1)%4] || x == r[(i+2)%4] {
			return false
		}
	}
	return (r[0] < r[1]) != (r[1] < r[2]) || (r[1] < r[2]) != (r[2] < r[3])
}

func float32Run(data []byte) (r run) {
	for i := range r {
		r[i] = math.Float32frombits(binary.LittleEndian.Uint32(data[4*i:]))
	}
	return r
}

func float64Run(data []byte) (r run) {
	for i := range r {
		r[i] = float32(math.Float64frombits(binary.LittleEndian.Uint64(data[8*i:])))
	}
	return r
}

// CopiesFiles reports whether tensors of float32 have a run of values from the beginning of one of the files, which may store them as
// float32, float64 or delimited text. It finds no value that was compressed or rescaled.
func CopiesFiles(tensors [][]byte, files []reads.File) bool {
	runs := map[run]bool{}
	for _, values := range tensors {
		step := 4 * (1 + len(values)/4/maxRuns)
		for at := 0; at+16 <= len(values); at += step {
			if r := float32Run(values[at:]); r.isTelling() {
				runs[r] = true
			}
		}
	}
	isSought := func(r run) bool { return r.isTelling() && runs[r] }

	for i, left := 0, int64(maxRead); i < len(files) && left > 0 && len(runs) > 0; i++ {
		data := readBeginning(files[i].Path, max(left/int64(len(files)-i), minReadOfFile))
		left -= int64(len(data))

		for at := 0; at+16 <= len(data); at++ { // a header may have any length
			if isSought(float32Run(data[at:])) || at+32 <= len(data) && isSought(float64Run(data[at:])) {
				return true
			}
		}
		if !reads.IsDelimited(files[i].Path) {
			continue
		}
		var r run
		for _, x := range reads.Numbers(data) {
			if r = (run{r[1], r[2], r[3], float32(x)}); isSought(r) {
				return true
			}
		}
	}
	return false
}

// readBeginning returns nil for a file that cannot be opened, which no program has read either.
func readBeginning(name string, limit int64) []byte {
	file, err := os.Open(name)
	if err != nil {
		return nil
	}
	defer file.Close()
	return readUpTo(file, limit)
}
