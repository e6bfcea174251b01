// Package analysis computes federated statistics from sums over hospitals: a Table 1, survival curves, regressions with confidence
// intervals, neural networks. Questions are written as calls in R. [Kinds] lists them, and says which figures equal those of R on
// the pooled rows and which are approximate. Package result documents the fields of an [Answer].
//
// [Ask] reads a question, which is answered in rounds of secure aggregation:
//
//	question, err := analysis.Ask("glm(readmitted ~ age + sex, binomial)", context)
//	known := analysis.Known{}
//	for question.Next(known) > 0 {
//		part, err := analysis.Encode(question.Add(known, rows)) // stays in this hospital
//		... the integers of all hospitals are added securely ...
//		known, err = question.Take(known, analysis.Decode(sum))
//	}
//	answers := question.Answer(known)
//
// [Together] asks several questions in the same rounds, and [Together.WithNoise] asks them with differential privacy. This package
// selects the patients and applies the disclosure rules; the methods are in the packages below internal.
//
// # The caller's duties
//
// Every round of a question must sum the same hospitals: if one were missing from the second, the difference would reveal its
// totals. Every hospital calls Take with the same sum, and gets a state with the same bits. Answers that people outside the
// federation read go through their method Protected first.
package analysis
