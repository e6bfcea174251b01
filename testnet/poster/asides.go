package poster

import (
	"context"
	"fmt"

	"consilium/internal/base/figure"
	"consilium/internal/base/words"
)

// This file has the reports of two experiments on methods that the poster names and did not explore: `reproduce garbled`, which
// predictions.go computes, and `reproduce reference1`, which vectors.go computes.

// garbledExhibit asks one hospital's model about another's patients.
type garbledExhibit struct {
	Experiment string `json:"experiment"`
	Security   string `json:"security"`
	*PredictionsReport
	Learnt []string `json:"learnt"`
}

func (*garbledExhibit) Figure() *figure.Figure { return nil }

func runGarbled(ctx context.Context, opt Options) (Exhibit, error) {
	patients := 50
	if opt.Quick {
		patients = 10
	}
	opt.Tell("%d questions by a garbled circuit, and on shares", patients)
	result, err := Predictions(ctx, opt.Data, patients, opt.Logger)
	if err != nil {
		return nil, err
	}
	g := &garbledExhibit{Experiment: "garbled", PredictionsReport: result,
		Security: "for hospitals that are honest but curious: they follow the protocol, and look at all they get",
		Learnt: []string{
			"The poster was right that garbled circuits take few rounds, however large the model is. And they need no third hospital.",
			"Their price is data. Every addition of two bits costs 32 bytes, so that a model of twice as many measurements costs " +
				"twice as much. On shares a weighted sum of any length is one product.",
			"Each answer tells something about the model, whatever hides it. A hospital that may ask any number of questions can work out its " +
				"weights.",
		}}
	if result.Garbled.Same != result.Patients || result.Shares.Same != result.Patients {
		err = fmt.Errorf(
			"of %d answers %d by the garbled circuit and %d on shares are those in the clear",
			result.Patients,
			result.Garbled.Same,
			result.Shares.Same,
		)
	}
	return g, err
}

func (g *garbledExhibit) Section() Section {
	s := Section{
		Title: "A garbled circuit, which the poster did not explore", Learnt: g.Learnt,
		Answer: fmt.Sprintf(
			"One hospital’s model answers about another’s patient in %d rounds of messages instead of %d, for %.0f times the data.",
			g.Garbled.Rounds,
			g.Shares.Rounds,
			float64(g.Garbled.BytesSent)/float64(g.Shares.BytesSent),
		),
		Poster: "“… we need more advanced techniques, that take into consideration the speed of the Network and improving other " +
			"properties like the number of rounds by Garbled circuits for instance, which is a technique used that we did not " +
			"explore in our work.”",
		Facts: []string{
			fmt.Sprintf(
				"Hospital 1 has a model: that of table 1.0, trained with η 0.01. Hospital 2 has a patient with %d measurements and "+
					"asks: will the diabetes get worse faster than in your average patient? It gets a yes or no, and not the model. "+
					"Hospital 1 does not get the patient.",
				g.Measurements,
			),
			"In a garbled circuit each bit of the computation is replaced by one of two random labels. Hospital 1 prepares it. " +
				"Hospital 2 goes through it, and reads the last bit. The constructions are published ones: half gates (Zahur, " +
				"Rosulek, Evans 2015), free XOR, point-and-permute, and oblivious transfer (Chou, Orlandi 2015) on ristretto255.",
			fmt.Sprintf("Both ways are %s. On shares no two hospitals may combine what they hold.", g.Security),
			fmt.Sprintf("Each way was asked about %d test patients. Every answer is that of the same sum in the clear.", g.Patients),
			"No study can use garbled circuits.",
		},
		Head: []string{"one question", "garbled circuit", "on shares"},
	}
	row := func(name string, text func(Prediction) string) {
		s.Rows = append(s.Rows, []string{name, text(g.Garbled), text(g.Shares)})
	}
	row("hospitals that it takes", func(p Prediction) string { return fmt.Sprint(p.Hospitals) })
	row("rounds of messages", func(p Prediction) string { return fmt.Sprint(p.Rounds) })
	row("waiting for them, 20 ms each", func(p Prediction) string { return fmt.Sprintf("%d ms", 20*p.Rounds) })
	row("sent by all hospitals", func(p Prediction) string { return words.Bytes(p.BytesSent) })
	row("processor time of all hospitals", func(p Prediction) string { return shortTime(p.Seconds) })
	row("answers as in the clear", func(p Prediction) string { return fmt.Sprintf("%d of %d", p.Same, g.Patients) })
	return s
}

// referenceExhibit breaks the encryption of the poster's first reference.
type referenceExhibit struct {
	Experiment string `json:"experiment"`
	Seed       uint64 `json:"seed"` // of the keys
	*VectorsReport
	Learnt []string `json:"learnt"`
}

func (*referenceExhibit) Figure() *figure.Figure { return nil }

func runReference(_ context.Context, opt Options) (Exhibit, error) {
	result, err := Vectors(opt.Seed)
	if err != nil {
		return nil, err
	}
	return &referenceExhibit{Experiment: "reference1", Seed: opt.Seed, VectorsReport: result, Learnt: []string{
		"The encryption hides numbers behind noise, and its authors’ program draws none. What is left is linear equations, as many as " +
			"the key has unknowns.",
		"A program that decrypts correctly need not hide anything. Only an attack can tell.",
	}}, nil
}

func (r *referenceExhibit) Section() Section {
	first := r.Patient[0]
	s := Section{
		Title: "The poster’s reference 1: an encryption, broken", Learnt: r.Learnt,
		Answer: fmt.Sprintf("One encrypted patient gives away the key in %s, and with it every number.", shortTime(r.Seconds)),
		Poster: "Its first reference is “Efficient Integer Vector Homomorphic Encryption” (Yu, Lai, Payor 2015): lists of numbers " +
			"that can be added and multiplied while they are encrypted. The poster itself uses Paillier.",
		Facts: []string{
			fmt.Sprintf(
				"What was hidden: %d numbers of an invented patient, encrypted as the authors’ program does it, with its constants. "+
					"The attacker sees what was sent, and nothing else.",
				len(r.Patient),
			),
			fmt.Sprintf(
				"What came out: the key, and with the key each number, exactly. A pocket calculator does without the key: divide what "+
					"was sent by %d, which is public, and round up. For the first number, %s ÷ %d, rounded up, is %d.",
				r.Scale,
				first.Sent,
				r.Scale,
				first.Divided,
			),
			fmt.Sprintf(
				"How long it took: %s, for a key of one column. A larger key does not help: one of %d × %d numbers came out of %d "+
					"ciphertexts in %s.",
				shortTime(r.Seconds),
				r.Large,
				r.Large,
				r.Ciphertexts,
				shortTime(r.LargeTook),
			),
			fmt.Sprintf(
				"The same numbers on shares of three hospitals take %d bytes instead of %d. What one of the others then holds are "+
					"random numbers, which fit every patient alike.",
				r.ShareBytes,
				r.Bytes,
			),
		},
		Head: []string{"number", "hidden", "sent", "came out"},
	}
	for _, p := range r.Patient {
		s.Rows = append(s.Rows, []string{p.Name, fmt.Sprint(p.Hidden), p.Sent, fmt.Sprint(p.Found)})
	}
	return s
}

// shortTime writes a time below a few seconds for people.
func shortTime(seconds float64) string {
	switch {
	case seconds < 1e-6:
		return "less than 1\u00a0µs"
	case seconds < 1e-3:
		return fmt.Sprintf("%.0f\u00a0µs", 1e6*seconds)
	}
	return fmt.Sprintf("%.0f\u00a0ms", 1e3*seconds)
}
