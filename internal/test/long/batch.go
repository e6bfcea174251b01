package long

import (
	"os"
	"strconv"
)

const (
	// BatchVariable names the environment variable that limits [Seeds] to one batch, counted from 1.
	BatchVariable = "CONSILIUM_BATCH"

	// BatchReport is the format in which [Seeds] then logs how far the search has come.
	BatchReport = "this batch completes %d of %d seeds"
)

// batchNumber returns the value of BatchVariable, or 0.
func batchNumber() int {
	number, _ := strconv.Atoi(os.Getenv(BatchVariable))
	return number
}

// batch returns the position of a batch among the seeds of a search. The sizes double up to a sixteenth of all. None is below few, even
// at the end, because a search may assert that some of its seeds reach the case that it is about.
func batch(number, few, all int) (offset, count int) {
	count = few
	for range number - 1 {
		offset += count
		count = max(few, min(2*count, all/16))
	}
	return offset, count
}
