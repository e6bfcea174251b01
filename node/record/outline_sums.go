package record

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"consilium/node/store"
)

// OutlineSums is [store.ReadSums] for callers that ask only who was in sums. It leaves out each sum that repeats the one before it.
// No rule for a sum at a model may be made from it.
func OutlineSums(home string) (outline []store.Sum, err error) {
	err = EachSum(home, func(sum store.Sum) {
		if len(outline) == 0 || !SumRepeats(&sum, &outline[len(outline)-1]) {
			outline = append(outline, sum)
		}
	})
	if err != nil {
		return nil, err
	}
	return outline, nil
}

// SumRepeats reports whether two sums differ in nothing but their time, round and model.
func SumRepeats(a, b *store.Sum) bool {
	return a.Study == b.Study && a.Table == b.Table && a.Content == b.Content &&
		slices.Equal(a.Members, b.Members) && slices.Equal(a.Missing, b.Missing)
}

// EachSum visits exactly the sums that [store.ReadSums] returns, in their order, without holding an intact ledger in memory. After an
// error it may have visited some of them.
func EachSum(home string, visit func(store.Sum)) error {
	visited, isComplete := eachIntactSum(home, visit)
	if isComplete {
		return nil
	}

	// Only the whole file shows whether a power cut explains the damage.
	all, err := store.ReadSums(home)
	for _, sum := range all[min(visited, len(all)):] {
		visit(sum)
	}
	return err
}

// eachIntactSum visits the sums before the first line that it cannot read.
func eachIntactSum(home string, visit func(store.Sum)) (visited int, isComplete bool) {
	file, err := os.Open(filepath.Join(home, store.SumsFile))
	if err != nil {
		return 0, false
	}
	defer file.Close()

	decoder := sumDecoder{sets: map[string]store.Sum{}}
	for lines := bufio.NewReaderSize(file, 64<<10); ; visited++ {
		line, err := lines.ReadSlice('\n')
		if err != nil {
			return visited, err == io.EOF // a last line without an end was never durable
		}
		if !decoder.decodeRepetition(line) && !decoder.decode(line) {
			return visited, false
		}
		visit(decoder.sum)
	}
}

// sumDecoder decodes the lines of a ledger in their order.
type sumDecoder struct {
	sum     store.Sum            // of the latest line
	pattern [][]byte             // the four pieces of that line around its time, round and model; nil if it has another layout
	sets    map[string]store.Sum // a sum that lists each set of hospitals, by the name of the set
}

// sumPattern matches the layout that every release writes.
var sumPattern = regexp.MustCompile(`^(\{"time":")[^"\\]*(",.*?"round":)\d+(,.*?"at":")[^"\\]*(".*\n)$`)

// decode reads any intact line, unless no earlier one has listed its set.
func (d *sumDecoder) decode(line []byte) bool {
	var decoded struct {
		store.Sum
		Set string `json:"set"`
	}
	if json.Unmarshal(line, &decoded) != nil || decoded.At == "" {
		return false
	}

	d.sum = decoded.Sum
	if len(d.sum.Members) > 0 {
		d.sets[decoded.Set] = d.sum
	} else if decoded.Set != "" {
		d.sum.Members = d.sets[decoded.Set].Members
		d.sum.Missing = d.sets[decoded.Set].Missing
	}

	d.pattern = nil
	if match := sumPattern.FindSubmatch(bytes.Clone(line)); match != nil {
		d.pattern = match[1:]
	}
	return len(d.sum.Members) > 0
}

// decodeRepetition reads a line that has the pattern of the one before, and accepts only what decode would read in the same way.
func (d *sumDecoder) decodeRepetition(line []byte) bool {
	if d.pattern == nil {
		return false
	}

	// Each field ends at the quote or comma with which the next piece begins.
	var fields [3][]byte
	rest, fits := bytes.CutPrefix(line, d.pattern[0])
	for i, piece := range d.pattern[1:] {
		end := bytes.IndexByte(rest, piece[0])
		if !fits || end < 1 {
			return false
		}
		fields[i] = rest[:end]
		rest, fits = bytes.CutPrefix(rest[end:], piece)
	}

	when, number, model := fields[0], fields[1], fields[2]
	round, err := strconv.ParseUint(string(number), 10, 64)
	if !fits || err != nil || number[0] == '0' || slices.ContainsFunc(model, needsDecoding) {
		return false
	}

	d.sum.Round = round
	d.sum.At = string(model)
	return d.sum.Time.UnmarshalText(when) == nil
}

// needsDecoding reports whether a byte of a JSON string may stand for anything but itself.
func needsDecoding(c byte) bool { return c < ' ' || c > '~' || c == '\\' }
