// Package job binds one study to one hospital: it selects the patients, checks whether the study can run here, runs it, and writes
// its results. Showing, approving, rehearsing and running a study all make the same [Job], so that they agree.
//
// Start with [New] and [Job.Run].
//
// # Files
//
//   - job*: the job and its checks: disclosure rules, privacy budget, key share, and members that only help to compute.
//   - kinds.go: what differs between tasks, questions and training programs. Their files are parsed by package study.
//   - describe.go: what the study would use and cost, for its approvers.
//   - run*: computing, in rounds of secure aggregation (run_sums.go) or on secret shares (run_shares.go), and starting a program.
//   - progress.go, report.go: what `run --study` and `demo` print during a study and at its end.
//
// # The path of a table
//
//  1. [New] calls the kind's read, which takes a snapshot of the table and selects the study's patients (kinds.go).
//  2. applyDisclosureRules (job.go) checks them against the hospital's rules and against earlier aggregates.
//  3. [Job.Run] records the start, wraps the patients in a rounds.StudyWork, and hands it to package rounds (run_sums.go).
//  4. The kind's write turns the final state into the files of the results.
package job
