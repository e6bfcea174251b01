// Package service is the daemon of a hospital's node: it exchanges proposals and decisions with the other members, runs approved
// studies one at a time, and serves the local API that the command line and the page use. There is no coordinator. Each node
// derives its next action from the signed notices (package proposal), and logs what leaves the hospital in its audit record.
//
// Start with [Service.Run] (service.go), an event loop that owns all state of the studies. Other goroutines reach that state only by
// queueing a function for the loop. A [Client] calls the service from another process.
//
// # Files
//
//   - api*: the routes on the Unix socket, and their client.
//   - catalogue: the studies of all rosters, and which of them a name means.
//   - signer*, record*, backlog: this hospital's notices, their lines in the audit record, and the writes that a full disk has put off.
//   - proposal_*: drafts, repeated requests, and the initial model of a study that is about to be proposed.
//   - approval_*: the text that an approver reads, and the consents and checks that an approval needs.
//   - peer_*: the streams between nodes, for notices, documents, binary files, earlier epochs and heads of the audit record.
//     The type peers exchanges the notices, and the type attachments the files.
//   - run*: what a study computes here, when it is over or must be left, and privacy charges after a restore. A studyLife
//     holds the state of each study.
//   - results*: writing results, fetching them from others, and deleting them. The type resultFolders writes them, and
//     stoppedTrainings compares the models of trainings that have no result.
//   - status_*: the state of a study in `study list`, `status`, the metrics and the log.
//
// # The path of an approval
//
//  1. [Service.Answer] (api.go) checks that the person has read this very study, and has given the consents that it needs.
//  2. declare (signer.go) writes the decision to the audit record, signs it as a notice, and makes it durable.
//  3. exchange (peer_exchange.go) pushes the notice to the connected members. Periodic anti-entropy reaches the others.
//  4. At every member, reconcile (service.go) asks the book of notices what to do. Once enough have approved, startStudy (run.go)
//     runs this hospital's job.Job.
//  5. conclude (run.go) saves the result and announces its hash, against which members that were offline verify their copy.
package service
