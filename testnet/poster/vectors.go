package poster

import (
	"errors"
	"math/big"
	"math/rand/v2"
	"slices"
	"time"

	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
)

// The poster's reference 1 is integer-vector encryption (Yu, Lai, Payor 2015, after Zhou, Wornell 2014). These are the constants
// of its authors' program. With them the noise that a ciphertext should have is below 1, so there is none.
const (
	vectorScale = 1345031 // w, public; ciphertexts are modulo w⁵
	vectorReach = 100     // numbers of the key, and those that are drawn for a ciphertext, are below
	vectorPrime = 4243    // divides w, and is above vectorReach
)

var vectorModulus = new(big.Int).Exp(big.NewInt(vectorScale), big.NewInt(5), nil)

// encryptVector encrypts non-negative numbers x. The ciphertext is w·x − T·a followed by a, where the key T has a row for each number. The
// vector a is a sum of random vectors, one for each set bit of w·x.
func encryptVector(random *rand.Rand, key [][]int64, x []int64) []*big.Int {
	a := make([]int64, len(key[0]))
	for _, v := range x {
		for bits := vectorScale * v; bits > 0; bits &= bits - 1 {
			for j := range a {
				a[j] += random.Int64N(vectorReach)
			}
		}
	}
	var c []*big.Int
	for i, v := range x {
		v *= vectorScale
		for j, t := range key[i] {
			v -= t * a[j]
		}
		c = append(c, new(big.Int).Mod(big.NewInt(v), vectorModulus))
	}
	for _, v := range a {
		c = append(c, big.NewInt(v))
	}
	return c
}

// decryptVector adds T·a back to each w·x − T·a, and divides by w.
func decryptVector(key [][]int64, c []*big.Int) (x []int64) {
	for i, row := range key {
		v := new(big.Int).Set(c[i])
		for j, t := range row {
			v.Add(v, new(big.Int).Mul(big.NewInt(t), c[len(key)+j]))
		}
		x = append(x, v.Div(v.Mod(v, vectorModulus), big.NewInt(vectorScale)).Int64())
	}
	return x
}

// findVectorKey computes the key for that many numbers from ciphertexts alone. It needs as many as the key has columns, or a few
// more. Modulo a prime that divides w, a ciphertext is −T·a and a. These are linear equations for T, which is below the prime.
func findVectorKey(numbers int, ciphertexts [][]*big.Int) ([][]int64, error) {
	rows := make([][]int64, len(ciphertexts))
	columns := len(ciphertexts[0]) - numbers
	for r, c := range ciphertexts { // a, and then −T·a
		for _, v := range slices.Concat(c[numbers:], c[:numbers]) {
			rows[r] = append(rows[r], new(big.Int).Mod(v, big.NewInt(vectorPrime)).Int64())
		}
	}
	for j := range columns { // Gauss and Jordan
		pivot := j + slices.IndexFunc(rows[min(j, len(rows)):], func(row []int64) bool { return row[j] != 0 })
		if pivot < j {
			return nil, errors.New("the ciphertexts do not determine every column of the key: add another ciphertext")
		}
		rows[j], rows[pivot] = rows[pivot], rows[j]
		inverse := new(big.Int).ModInverse(big.NewInt(rows[j][j]), big.NewInt(vectorPrime)).Int64()
		for i := range rows[j] {
			rows[j][i] = rows[j][i] * inverse % vectorPrime
		}
		for r, row := range rows {
			factor := vectorPrime - row[j]
			if r != j {
				for i := j; i < len(row); i++ {
					row[i] = (row[i] + factor*rows[j][i]) % vectorPrime
				}
			}
		}
	}

	// The left part is now the identity matrix, so the right part holds −T, transposed.
	key := make([][]int64, numbers)
	for i := range key {
		for j := range columns {
			key[i] = append(key[i], (vectorPrime-rows[j][columns+i])%vectorPrime)
		}
	}
	return key, nil
}

// VectorsReport has what the ciphertexts alone reveal.
type VectorsReport struct {
	Scale       int64       `json:"scale"` // public
	Patient     []Encrypted `json:"patient"`
	Seconds     float64     `json:"seconds"`    // to find the key of one column, from this ciphertext
	Large       int         `json:"large_key"`  // rows and columns of another key
	Ciphertexts int         `json:"large_seen"` // that it was found from
	LargeTook   float64     `json:"large_seconds"`
	Bytes       int         `json:"bytes"`       // of the patient's ciphertext
	ShareBytes  int64       `json:"share_bytes"` // that a hospital sends to put the same numbers on shares of three
}

// Encrypted is a number of an invented patient.
type Encrypted struct {
	Name    string `json:"name"`
	Hidden  int64  `json:"hidden"`
	Sent    string `json:"sent"`
	Divided int64  `json:"divided"` // what was sent, by the scale, rounded up: without any key
	Found   int64  `json:"found"`   // decrypted with the key that was found
}

// Vectors encrypts an invented patient, and computes the key and the patient from the ciphertext. Then it does the same with a
// large key. seed draws the keys.
func Vectors(seed uint64) (*VectorsReport, error) {
	r := &VectorsReport{
		Scale:       vectorScale,
		Large:       100,
		Ciphertexts: 105,
		Patient: []Encrypted{
			{Name: "age, years", Hidden: 58}, {Name: "weight, kg", Hidden: 81}, {Name: "blood pressure, mmHg", Hidden: 146},
			{Name: "blood sugar, mg/dl", Hidden: 131}, {Name: "cholesterol, mg/dl", Hidden: 224}, {Name: "diabetes, 1 for yes", Hidden: 1},
		},
	}
	var patient []int64
	for _, p := range r.Patient {
		patient = append(patient, p.Hidden)
	}
	random := rand.New(rand.NewPCG(seed, 0))
	found, ciphertext, took, err := breakVectors(random, 1, patient)
	if err != nil {
		return nil, err
	}
	r.Seconds = took.Seconds()
	r.Bytes = len(ciphertext) * len(vectorModulus.Bytes())
	for i, x := range decryptVector(found, ciphertext) {
		// T·a is less than w, so rounding (w·x − T·a)/w up gives x without any key.
		up := new(big.Int).Add(ciphertext[i], big.NewInt(vectorScale-1))
		r.Patient[i].Sent = ciphertext[i].String()
		r.Patient[i].Found = x
		r.Patient[i].Divided = up.Div(
			up,
			big.NewInt(vectorScale),
		).Int64()
	}
	many := make([][]int64, r.Ciphertexts)
	for i := range many {
		for range r.Large {
			many[i] = append(many[i], random.Int64N(1000))
		}
	}
	if _, _, took, err = breakVectors(random, r.Large, many...); err != nil {
		return nil, err
	}
	r.LargeTook = took.Seconds()
	r.ShareBytes, err = countSharing(patient)
	return r, err
}

// breakVectors encrypts lists of numbers with a new key of that many columns, and computes the key from the ciphertexts. It
// returns the first ciphertext, and the time that this took. That is the fastest of five runs, because other programs use the
// machine, too.
func breakVectors(random *rand.Rand, columns int, lists ...[]int64) (found [][]int64, first []*big.Int, took time.Duration, err error) {
	key := make([][]int64, len(lists[0]))
	for i := range key {
		for range columns {
			key[i] = append(key[i], random.Int64N(vectorReach))
		}
	}
	var ciphertexts [][]*big.Int
	for _, x := range lists {
		ciphertexts = append(ciphertexts, encryptVector(random, key, x))
	}
	for range 5 {
		began := time.Now()
		if found, err = findVectorKey(len(key), ciphertexts); err != nil {
			return nil, nil, 0, err
		}
		if t := time.Since(began); took == 0 || t < took {
			took = t
		}
	}
	if !slices.EqualFunc(found, key, slices.Equal) {
		err = errors.New("the key is not the one of the ciphertexts")
	}
	return found, ciphertexts[0], took, err
}

// countSharing returns how many bytes a hospital sends to share numbers among three. It is counted in a real computation.
func countSharing(x []int64) (sent int64, err error) {
	program := func(c *interactive.Channel) error {
		e, err := spdz.New(c, spdz.Config{Threshold: 1, Passive: true}) // and seeds of zeros: nothing here is secret
		if err != nil {
			return err
		}
		before := e.Cost().Bytes
		var own []int64
		if e.Self() == 1 {
			own = x
		}
		_, err = e.Integers([]spdz.Shape{1: {Rows: len(x), Cols: 1}, parties: {}}, own)
		if e.Self() == 1 {
			sent = e.Cost().Bytes - before
		}
		return err
	}
	err = interactivetest.Run(interactivetest.Options{}, program, program, program).Err()
	return sent, err
}
