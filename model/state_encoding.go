package model

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"

	"golang.org/x/crypto/cryptobyte"

	"consilium/model/ranking"
)

// Limits of an encoded state.
const (
	stateHeader      = "consilium/state/1"
	maxStateFeatures = maxFeatures
	maxStateWeights  = 1 << 24
	maxStateRound    = maxRounds + 2 // standardise and evaluate besides training
	maxSlow          = 255
)

// MarshalBinary encodes the state canonically: equal states, bit for bit, have equal bytes. It refuses numbers that are not
// finite. Integers are big-endian, floats their IEEE 754 bits. The fields are, in order, with their bytes in brackets:
//
//   - the header, and the round (4);
//   - one byte that says whether a standardiser follows, then its rows (8), the number of features (4), means and standard
//     deviations (8 each);
//   - the number of weights (4) and the weights (8 each), and the training rows (8);
//   - one byte in which 1 says that metrics follow, 2 that a fit does, 4 that all labels were the same, and 8 that scores do;
//   - metrics: rows (8), one byte with a bit for each value that is defined, and those values (8 each);
//   - a fit: outcome (1), rounds (4), loss and decrement (8 each), slow steps (1), and three lists, each after its length (4):
//     the weights of the point to go back to (8 each), the standard errors (8 each), and the columns (4 each);
//   - scores: their number (4), and what is known of them (8 each).
func (s State) MarshalBinary() ([]byte, error) {
	encoded, err := s.encode()
	if err != nil {
		return nil, fmt.Errorf("encode state: %w", err)
	}
	return encoded, nil
}

// Hash returns SHA-256 over the encoding, which hospitals sign after a round.
func (s State) Hash() [sha256.Size]byte {
	encoded, _ := s.encode()
	return sha256.Sum256(encoded)
}

func (s State) encode() ([]byte, error) {
	c := &stateCoder{writes: true, written: []byte(stateHeader)}
	s.code(c)
	return c.written, c.err
}

// UnmarshalState decodes the output of MarshalBinary, and refuses everything else: other headers, lengths beyond the limits,
// numbers that are not finite, and extra bytes. [Program.Next] and the other methods check that the state fits the program.
func UnmarshalState(data []byte) (s State, err error) {
	c := &stateCoder{rest: data}
	if header := c.bytes(len(stateHeader)); c.err == nil && string(header) != stateHeader {
		c.fail("it does not begin with %q", stateHeader)
	}
	s.code(c)
	if len(c.rest) > 0 {
		c.fail("%d bytes left over", len(c.rest))
	}
	if c.err != nil {
		return State{}, fmt.Errorf("decode state: %w", c.err)
	}
	return s, nil
}

// code writes the fields in their order, or reads them.
func (s *State) code(c *stateCoder) {
	integer(c, "round", 4, maxStateRound, &s.Round)
	if set(c, "standardiser flag", s.Standardiser != nil)[0] {
		z := pointed(&s.Standardiser)
		integer(c, "number of standardised rows", 8, 1<<53, &z.Rows)
		features := len(z.Mean)
		integer(c, "number of features", 4, maxStateFeatures, &features)
		c.floats("mean", features, &z.Mean)
		c.floats("standard deviation", features, &z.SD)
		for j, sd := range z.SD {
			if math.Signbit(sd) {
				c.fail("standard deviation %d is negative", j)
			}
		}
	}

	c.counted("weight", &s.Weights)
	integer(c, "number of training rows", 8, 1<<53, &s.TrainRows)
	follows := set(c, "set of what follows", s.Metrics != nil, s.Fit != nil, s.OneLabel, s.Scores != nil)
	if follows[0] {
		pointed(&s.Metrics).code(c)
	}
	if follows[1] {
		pointed(&s.Fit).code(c)
	}
	s.OneLabel = follows[2]
	if follows[3] {
		c.counted("score", &s.Scores)
		// Scores exist only between the sums of an evaluation: their mean and standard deviation after the first, and with the sizes of
		// their bins after the second.
		if n := len(s.Scores); s.Metrics == nil || n != scaleLength && n != scaleLength+ranking.SizesLength {
			c.fail("no evaluation knows %d numbers of scores", n)
		}
	}
}

func (f *Fit) code(c *stateCoder) {
	integer(c, "outcome", 1, int(Unfinished), &f.Outcome)
	integer(c, "number of rounds", 4, maxRounds, &f.Rounds)
	c.float("loss", &f.Loss)
	c.float("decrement", &f.Decrement)
	integer(c, "number of slow steps", 1, maxSlow, &f.Slow)
	c.counted("weight to go back to", &f.Point)
	c.counted("standard error", &f.StandardErrors)
	columns := len(f.Columns)
	integer(c, "number of columns", 4, maxStateWeights, &columns)
	for i := range columns {
		if !c.writes {
			f.Columns = append(f.Columns, 0)
		}
		integer(c, "column", 4, math.MaxUint32, &f.Columns[i])
		if c.err != nil {
			return
		}
	}
}

func (m *Metrics) code(c *stateCoder) {
	integer(c, "number of test rows", 8, 1<<53, &m.Rows)
	defined := make([]bool, len(m.fields()))
	for i, field := range m.fields() {
		defined[i] = *field != nil
	}
	defined = set(c, "set of metrics", defined...)
	for i, field := range m.fields() {
		if defined[i] {
			c.float("metric", pointed(field))
		}
	}
}

// fields lists the values that may be undefined, in their encoded order.
func (m *Metrics) fields() [8]**float64 {
	return [8]**float64{&m.Accuracy, &m.AUC, &m.LogLoss, &m.Brier, &m.AUCError, &m.MSE, &m.MAE, &m.R2}
}

// stateCoder writes fields in order, or reads them. After the first error it reads zeros.
type stateCoder struct {
	writes  bool
	written []byte
	rest    cryptobyte.String
	err     error
}

func (c *stateCoder) fail(format string, args ...any) {
	if c.err == nil {
		c.err = fmt.Errorf(format, args...)
	}
}

// bytes returns the next n bytes, or nil after an error.
func (c *stateCoder) bytes(n int) (taken []byte) {
	if c.err == nil && !c.rest.ReadBytes(&taken, n) {
		c.fail("%d bytes are missing", n-len(c.rest))
	}
	return taken
}

// integer codes a big-endian integer of that many bytes.
func integer[T ~int | ~int64 | ~uint8](c *stateCoder, name string, bytes int, largest int, x *T) {
	value := uint64(*x)
	if c.writes {
		c.written = append(c.written, binary.BigEndian.AppendUint64(nil, value)[8-bytes:]...)
	} else {
		value = 0
		for _, b := range c.bytes(bytes) {
			value = value<<8 | uint64(b)
		}
	}
	if value > uint64(largest) {
		c.fail("%s is %d, the limit is %d", name, value, largest)
		value = 0
	}
	if !c.writes {
		*x = T(value)
	}
}

// set codes up to eight flags as the bits of one byte, and returns them as written or read.
func set(c *stateCoder, name string, there ...bool) []bool {
	bits := 0
	for i, is := range there {
		if is {
			bits |= 1 << i
		}
	}
	integer(c, name, 1, 1<<len(there)-1, &bits)
	for i := range there {
		there[i] = bits&(1<<i) != 0
	}
	return there
}

// pointed returns *p, which it first allocates if it is nil.
func pointed[T any](p **T) *T {
	if *p == nil {
		*p = new(T)
	}
	return *p
}

func (c *stateCoder) float(name string, x *float64) {
	values := []float64{*x}
	c.floats(name, 1, &values)
	if len(values) == 1 {
		*x = values[0]
	}
}

// counted codes a list of numbers after its length. An empty list is nil.
func (c *stateCoder) counted(name string, values *[]float64) {
	count := len(*values)
	integer(c, "number of "+name+"s", 4, maxStateWeights, &count)
	if count > 0 {
		c.floats(name, count, values)
	}
}

// floats codes n finite numbers. It checks the length before it allocates memory.
func (c *stateCoder) floats(name string, n int, values *[]float64) {
	if !c.writes {
		encoded := c.bytes(8 * n)
		*values = make([]float64, len(encoded)/8)
		for i := range *values {
			(*values)[i] = math.Float64frombits(binary.BigEndian.Uint64(encoded[8*i:]))
		}
	} else if len(*values) != n {
		c.fail("%d values of %s where there are %d", len(*values), name, n)
	}
	for i, x := range *values {
		if c.writes {
			c.written = binary.BigEndian.AppendUint64(c.written, math.Float64bits(x))
		}
		if math.IsNaN(x) || math.IsInf(x, 0) {
			c.fail("%s %d is %v; it must be finite", name, i, x)
			return
		}
	}
}
