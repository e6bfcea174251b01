// Package model and the packages below it hold the statistics and the machine learning, written so that hospitals need nothing
// from each other but sums. Each computes a vector from its own rows, and the next state from the sum of all vectors. Nothing
// here knows the network or the cryptography.
//
// # Where to start
//
//   - Package table reads a hospital's CSV file or workbook against the data dictionary that all hospitals share.
//   - Package analysis fits what is asked in R's notation: glm, coxph, table1, nnet and more. Package report prints its answers,
//     and package fitted predicts from them.
//   - The model of hospital-node's --outcome is an nnet of package analysis. By default analysis/internal/adaptive fits it, from sums
//     that package privacy clips and adds noise to. With --exact, [neural.Network.Gradient] backpropagates, [analysis.Encode] turns the
//     gradient into integers for the secure sum, and analysis/internal/nnet/train.go computes the next weights. See "The path of a
//     gradient" in docs/design/architecture.md.
//   - This package trains regressions and multilayer perceptrons on a [Task], by [FedSGD], [FedAvg] or [Newton]. [Replay] runs
//     such a training in the clear. Tasks are the built-in examples of the demo and the poster, and --outcome does not use them.
//
// A regression over several tables, with secure aggregation in place of the inner loop:
//
//	dictionary, err := table.ReadDictionary("dictionary.toml")
//	rows, report, err := table.Open(ctx, &table.Mapping{File: "aachen.csv"}, dictionary) // at each hospital; check report.Err()
//	question, err := analysis.Ask("glm(readmitted ~ age + sex, binomial)", analysis.Context{Dictionary: dictionary})
//	known := analysis.Known{}
//	for question.Next(known) > 0 {
//		sum := make([]float64, question.Next(known))
//		for _, rows := range hospitals {
//			floats.Add(sum, question.Add(known, rows))
//		}
//		known, err = question.Take(known, sum)
//	}
//	terms := question.Answer(known)[0].Terms
//
// The remaining packages, such as formula, disclosure and onnx, are parts of these.
//
// # Files
//
// The files of this package serve tasks alone:
//
//   - task*: the task file and its checks.
//   - dataset*: a task's rows: read, generated, split, dealt to hospitals and standardised.
//   - model*: the linear and logistic regressions and the multilayer perceptron.
//   - trainer*: FedSGD, FedAvg and Newton's method.
//   - program*, state*: the rounds of a study, with the disclosure rules and differential privacy, and the state between them.
//   - evaluation, metrics: the sums over the test patients.
//   - fixedpoint*: the encoding of a vector as integers, and the error that it causes.
//   - approximation*: polynomials in place of activation functions, for training on secret shares.
//
// # Training a task
//
// A [Task] is a TOML file that all hospitals agree on by its hash. It says how a table is laid out, which columns are features,
// what the label is, and which model is trained. [Task.ReadTable] turns a table into a [Dataset]. [Task.Load] and [Generate]
// return the data of a demonstration.
//
// A [Program] is a study, round by round, as pure values:
//
//	program, err := model.NewProgram(model.Plan{Task: task, Evaluate: true})
//	state := program.Start()
//	for {
//		step, more := program.Next(state)
//		if !more {
//			break
//		}
//		vector, err := program.Update(state, train, test) // stays in this hospital
//		err = step.Codec.Encode(encoded, vector)          // integers, for the protocol to sum
//		... the protocol opens the sum over an agreed set of hospitals ...
//		state, err = program.Open(state, opened)
//	}
//
// # The caller's duties
//
//  1. Pass to Encode exactly what Update returned, and store the encoded bytes
//     before sending anything. Never compute an update twice for one round.
//  2. Open one sum per round. Round 0 (standardise), a step of [Newton] and the
//     evaluation are deterministic functions of the rows and the state. If they
//     were opened over two different sets, the difference would show one
//     hospital's values exactly. Never return to an earlier state. With newton,
//     keep one set through the study as far as hospitals stay. Near the end its
//     sums hardly change from round to round, so two sets would show nearly the
//     same difference.
//  3. When Next has no more rounds, call [Program.FitError]. If there is no fit,
//     newton ends without one, at every hospital in the same state.
//  4. Sign the hash of the next [State] ([State.Hash]), and stop when it differs
//     from the others'.
//
// # Same bits everywhere
//
// After the same sums, the state has the same bits at every hospital. [Program.Apply] and [Program.Next] therefore use only +, −,
// ×, ÷ and √, which IEEE 754 rounds correctly, in plain loops of a fixed order. They wrap every product to which something is
// added in float64(…). Without that, the Go specification lets a compiler fuse both operations into one, and the last bit would
// differ between hospitals. Compilers do so on arm64, ppc64le, riscv64 and s390x, and on amd64 with GOAMD64=v3. [Program.Update]
// needs none of this. Each hospital computes its own vector, so it may use gonum's kernels and math.Exp.
//
// # What the sums reveal
//
// No other hospital sees a hospital's vector. All see the sum over the included hospitals, and everything that follows from it.
// Each step documents that: round 0 at [Standardiser], training at [FedSGD], [FedAvg] and [Newton], the evaluation at [Metrics].
package model
