// Package testnet runs the hospitals of a federation on one machine, as real nodes with their own keys, stores and connections. It
// injects faults at a given round and phase, and compares the results with the same computation in the clear.
//
// Start with [Manifest.Rehearse] for a demo, [Run] for a manifest's file, or [Sweep] for absences in time. [standing.Found] makes a
// federation that keeps running.
//
// # Files
//
// Every run begins as a [Manifest], from which manifestReader.scenario (manifest.go) builds the scenario. `hospital-node demo` enters by
// [Manifest.Rehearse], and a file by [Run]. Each kind of study has its options and workload in one group:
//
//	demo*        the model of a task, as `hospital-node demo` trains it
//	ask*         statistical questions and nnet, from sums or on secret shares: their workload, faults and report
//	program*     a user's training program, with or without differential privacy
//	shares_*     a task trained on secret shares, and resharing after a dropout
//	manifest*    a testnet that a file or the flags describe, with one study or several in turn
//	sweep*       a manifest under absences in time, simulated for several rates, seeds, schemes and thresholds
//	saved_*      what a saved run of a sweep keeps of its inputs, and of its release's defaults
//	sums.go      any work that the caller supplies
//
// Every kind runs as in a real study (scenario_jobs.go). Each hospital imports its table into a home, and [job.New] decides there
// whether it takes part and what it computes, under every disclosure rule unless the manifest lifts them. The verifier and a sweep take
// their work from the same jobs. A program gets the rows of its job, but runs in a clone of its folder.
//
// All kinds share the rest:
//
//	scenario*    what is to run: tables, homes, the Paillier key, faults, and the workload interface
//	network*     the run itself: each hospital's state, crash and Byzantine faults, events, and where the nodes run
//	verify.go    the checks of a finished run against the computation in the clear
//	report*      the results as JSON, text and HTML, and the lines of progress
//
// Homes hold patients, so they lie in a private temporary folder until the scenario is closed. [Options.Dir] gets only what folder.keep
// (scenario_homes.go) copies.
//
// Package standing (`testnet up`) and simulation.go (`sim`) need no scenario.
//
// # The path of a fault
//
// `demo --drop west@3:open+2` becomes a protocoltest.Fault in scenario.addFault. A runner (network_runner.go) starts west's node in
// this process or a child, with hooks that call back before each round and phase. When west is about to send its first message of
// phase open in round 3, hospital.beforePhase (network_faults.go) emits an [Event] and crashes the node. The others finish the round,
// and network.completeRound records its set and sum. All hospitals wait at a gate before each round, so before round 5
// hospital.beforeRound can restart west and hold the others until it has caught up: the outcome does not depend on the machine's
// speed. At the end network.verify recomputes every sum over its recorded set, and network.report lists west among the [Dropped].
// A fault at train3 takes the same path, and network.seenFrom translates its numbers in each round.
//
// # Faults in a running testnet
//
// `hospital-node testnet strike pause:east` takes another path, which has no scenario. [standing.Send] sends the order over a socket to
// the process of `testnet up`, where Federation.execute (standing/server.go) receives it. [standing.Resident.Strike] injects the fault:
// by a signal to the node's process for kill and pause, and otherwise by an order on its control socket, which Control.executeOrders
// (rig/control.go) carries out inside the node. [standing.Federation.Part] makes a partition, and [standing.Resident.Heal] ends a fault.
// The buttons of the testnet's page go through [standing.Console.Strike], which can also hold a fault back until the hospital is about to
// enter a phase.
package testnet
