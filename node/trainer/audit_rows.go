package trainer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"math"
	"slices"
)

// One patient's gradient must not depend on which other rows the table has. To test that, the program runs on a sample of the patients,
// and on a part of that sample, and gives a fingerprint of each example's gradient at the untrained model. Every fingerprint of the
// part has to occur in the sample. They are compared as sets, since the program may filter, sort or group its rows.

const (
	fingerprintLength = 4   // numbers, of which the first is the gradient's norm
	maxFingerprints   = 256 // a program with more examples gives none

	maxRarePatients = 12
	maxTestPatients = 12
)

// sampleSizes are primes, so that a class cannot have the same proportion in a part as in the whole sample, unless that is 0 or 1.
// Class weights that the program computes from its rows therefore differ between the two.
var sampleSizes = []int{47, 31, 23, 17, 11}

// dependsOnOtherRows reports whether an example's gradient differs between the sample and its part. If it does, the sample runs once
// more in reverse order, which changes no statistic. Fingerprints that change even then are due to chance, such as noise that is
// drawn once for the whole table.
func dependsOnOtherRows(ctx context.Context, cfg Config, b *Bundle, s Start) bool {
	records, err := csv.NewReader(bytes.NewReader(cfg.Rows)).ReadAll()
	if err != nil || len(records) != 1+len(cfg.layout.Test) {
		return false
	}
	sample, part := samplePatients(records, cfg.layout)
	if sample == nil {
		return false
	}

	run := func(patients [][]int) [][]float64 {
		return fingerprints(ctx, cfg.withRows(records, slices.Concat(patients...)), b, s)
	}
	whole := run(sample)
	if whole == nil {
		return false
	}
	ofPart := shareFound(run(part), whole)
	if !(ofPart < 1) { // all were found, or the run gave none (NaN)
		return false
	}

	slices.Reverse(sample)
	reversed := shareFound(run(sample), whole)
	return reversed == 1 || reversed >= 0.5 && ofPart == 0 // the latter if it also splits its rows at random
}

// samplePatients returns the rows of each patient in the sample and in its part, or nil for too few patients. Both have a patient for
// each of the rarest levels and missing values, without whom a weight would be infinite or an imputation unseen.
func samplePatients(records [][]string, l tableLayout) (sample, part [][]int) {
	var training, test [][]int
	for _, rows := range l.rowsByPatient() {
		if l.Test[rows[0]] == '1' {
			test = append(test, rows)
		} else {
			training = append(training, rows)
		}
	}
	at := slices.IndexFunc(sampleSizes, func(size int) bool { return size <= len(training) })
	if at < 0 {
		return nil, nil
	}

	size := sampleSizes[at]
	chosen := rarePatients(records, l, training, min(maxRarePatients, size/3))
	rare := len(chosen)
	for i := 0; len(chosen) < size; i++ { // evenly spread, since a table may be sorted by class, and then whoever is left
		// Each pass over the table takes size evenly spaced patients, and i/size shifts the next pass by one.
		if patient := (i*len(training)/size + i/size) % len(training); !slices.Contains(chosen, patient) {
			chosen = append(chosen, patient)
		}
	}

	// The part has the rare patients, and every third of the others.
	for i, patient := range chosen {
		if sample = append(sample, training[patient]); i < rare || i%3 == 0 {
			part = append(part, training[patient])
		}
	}
	test = test[:min(len(test), maxTestPatients)]
	inOrder := func(a, b []int) int { return a[0] - b[0] }
	return slices.SortedFunc(slices.Values(append(sample, test...)), inOrder), slices.SortedFunc(slices.Values(append(part, test...)), inOrder)
}

// rarePatients returns the indices of up to most patients: the first with each level, or each missing value, from the rarest on.
func rarePatients(records [][]string, l tableLayout, patients [][]int, most int) (chosen []int) {
	type value struct {
		column int
		text   string
	}
	var values []value
	first, counts := map[value]int{}, map[value]int{}
	for patient, rows := range patients {
		for column, text := range records[1+rows[0]] {
			if v := (value{column, text}); text == "" || l.Levels[records[0][column]] != nil {
				if counts[v]++; counts[v] == 1 {
					values, first[v] = append(values, v), patient
				}
			}
		}
	}

	slices.SortStableFunc(values, func(a, b value) int { return counts[a] - counts[b] })
	for _, v := range values {
		if len(chosen) < most && !slices.Contains(chosen, first[v]) {
			chosen = append(chosen, first[v])
		}
	}
	return chosen
}

// rowsByPatient returns the rows of each patient, in the order of their first rows.
func (l tableLayout) rowsByPatient() (patients [][]int) {
	for row := range len(l.Test) {
		// Patients are numbered in the order of their first rows, so a number below len(patients) has been seen.
		if l.Patients != nil && l.Patients[row] < len(patients) {
			patients[l.Patients[row]] = append(patients[l.Patients[row]], row)
		} else {
			patients = append(patients, []int{row})
		}
	}
	return patients
}

// withRows returns a configuration whose program gets these rows of the table, in this order.
func (cfg Config) withRows(records [][]string, rows []int) Config {
	chosen := [][]string{records[0]}
	var marks []byte
	var patients []uint64
	for _, row := range rows {
		chosen, marks = append(chosen, records[1+row]), append(marks, cfg.layout.Test[row])
		if cfg.layout.Patients != nil {
			patients = append(patients, uint64(cfg.layout.Patients[row]))
		}
	}

	var text bytes.Buffer
	_ = csv.NewWriter(&text).WriteAll(chosen) // into memory
	cfg.Rows, cfg.layout.Test, cfg.layout.Patients = text.Bytes(), string(marks), serialNumbers(patients)
	return cfg
}

// fingerprints runs the program, and returns the finite fingerprints of its training examples, or nil.
func fingerprints(ctx context.Context, cfg Config, b *Bundle, s Start) (all [][]float64) {
	plan, err := NewPlan(Plan{Bundle: b, Study: s.Study, Parties: s.Parties, Rounds: s.Rounds, Seed: s.Seed,
		Settings: Settings{Settings: s.Settings}})
	if err != nil {
		return nil
	}
	t := New(ctx, plan, cfg)
	defer t.Close()
	t.mu.Lock()
	defer t.mu.Unlock()

	t.launchedWith = t.initialPreprocessing(nil).encode()
	if _, err := t.launch(t.ctx); err != nil {
		return nil
	}
	var values []byte
	if t.running.killOnCancel(t.ctx, func() (err error) { values, err = t.askFingerprints(); return err }) != nil {
		return nil
	}

	for encoded := range slices.Chunk(values, 4*fingerprintLength) {
		fingerprint := make([]float64, fingerprintLength)
		for i := range fingerprint {
			fingerprint[i] = float32At(encoded, i)
		}
		if fingerprint[0] <= math.MaxFloat32 { // the norm is neither infinite nor NaN
			all = append(all, fingerprint)
		}
	}
	return all
}

func (t *Trainer) askFingerprints() ([]byte, error) {
	err := t.send(t.running, roundHeader{Type: "round", Fingerprints: maxFingerprints}, t.initial)
	reply, readErr := readHeader(t.running.out)
	if err = cmp.Or(err, readErr); err != nil {
		return nil, err
	}

	const size = 4 * fingerprintLength
	if reply.Type != "prediction" || reply.Bytes%size != 0 || reply.Bytes > maxFingerprints*size {
		return nil, errors.New("it gives no fingerprints")
	}
	return readBody(t.running.out, reply, reply.Bytes)
}

// shareFound returns the fraction of some fingerprints that occur among others, to within 0.1 % of the gradient's norm. It is NaN if
// some is empty.
func shareFound(some, others [][]float64) float64 {
	found := 0.0
	for _, a := range some {
		isClose := func(x, y float64) bool { return math.Abs(x-y) <= 1e-3*a[0] }
		if slices.ContainsFunc(others, func(b []float64) bool { return slices.EqualFunc(a, b, isClose) }) {
			found++
		}
	}
	return found / float64(len(some))
}
