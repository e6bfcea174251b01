// Package budget accounts for a hospital's differential privacy budget. The cost of each study is written into the home's record,
// and a study that would exceed the budget is refused. A cost is a curve of Rényi differential privacy, which the record holds by
// its parameters: ρ (zero-concentrated DP), and the sampled steps of a training by DP-SGD.
//
// A study pays each [Charge] by [Bill.Pay], before anything leaves the hospital:
//
//	[Whole]                a task, or a training by DP-SGD: in full, when it begins
//	[Sum]                  questions: for each sum
//	[Reservation], [Step]  a table's training: for each step, out of a reservation that lapses at the study's end
//	[Rest]                 either of the last two, if a restored home goes on with it
//
// A restored home pays for the studies that it has forgotten by [Bill.Recall].
//
// Each cohort of patients has a budget of its own. A home has one cohort until a person declares another: see [Admit].
package budget
