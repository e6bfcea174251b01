// Package sweep measures what absences cost a study, over a range of absence rates and several seeds.
//
// [Simulate] makes one run: every hospital's protocol state machine in simulated time, on the rounds that a node's driver would
// describe, with updates from the study's own trainer. [RunNodes] makes the same run with real nodes.
// [Sweep.Execute] spreads runs over cores and machines, and saves each so that it is never repeated.
// A [Report] has the results as text, CSV, JSON and HTML.
//
// # Limits
//
// The simulator abandons a run if a single round outlasts an average of 3,000 absences per hospital; real nodes are given a week of
// virtual time per round.
//
// A program's learning curve has at most about 50 points. The models at these points are scored after the training has ended, so a
// hospital's own tensors have their final values at every point.
//
// The text report gives the value of a 95th percentile only for a single rate with at least 59 runs, all of them finished: 59 is the
// smallest sample whose maximum exceeds that percentile with 95 % confidence.
//
// A saved run is simulated again with today's defaults. Releases differ in those, and in how long rounds wait, so the sums may then
// meet other absences, and sim warns if their sets differ from the recorded ones. With --mode virtual, real nodes sum that run's sets
// and must end with the same weights, bit for bit. That check fails for fit if a hospital was away both when the pooled statistics and
// when the examples were summed, because its first batch then has another size. With differential privacy or low-rank gradients, the
// sets do not determine the weights, so the nodes replay the absences instead, as they do for a run that did not finish.
//
// # Files
//
//   - federation: what a run simulates, and the [Learner] that supplies its updates and scores.
//   - timing: the keys of a manifest that describe absences and steps.
//   - nodes, work: a run on real nodes, and the time and the noise of an update.
//   - simulate, replica, pauses: one run, the state that its hospitals share, and the time in which they had to wait.
//   - learner*: tasks, questions and training programs.
//   - sweep*, variant: the runs of an experiment, their shards and their files, and the schemes or thresholds that it compares.
//   - report*: summaries, tables, figures and the page.
package sweep
