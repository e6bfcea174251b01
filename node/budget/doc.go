// Package budget accounts for a hospital's differential privacy budget. The cost of each study is written into the home's record,
// and a study that would exceed the budget is refused. A cost is a curve of Rényi differential privacy, which the record holds by
// its parameters: ρ (zero-concentrated DP), and the sampled steps of a training by DP-SGD.
//
// A study pays in one of three ways, each before anything leaves the hospital:
//
//	[Bill.PayOnce]                  a task, or a training by DP-SGD: in full, when it begins
//	[Bill.PaySum]                   questions: for each sum
//	[Bill.Reserve], [Bill.PayStep]  a table's training: for each step, out of a reservation that lapses at the study's end
//
// Each cohort of patients has a budget of its own. A home has one cohort until a person declares another: see [Admit].
package budget
