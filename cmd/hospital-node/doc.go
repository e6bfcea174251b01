// Command hospital-node runs one hospital of a federation for federated learning and statistics without a central server, and
// simulates whole federations on one machine (`hospital-node demo`). docs/cli.md lists its commands.
//
// Start with newRoot (cli_root.go), which assembles the commands. A command `x` consists of newX, which defines its flags, a
// function that does the work, and an xReport, which is its result under --json and whose fields never change between releases.
//
// This package has the flags, the prompts and the printing. The node itself is assembled in internal/daemon, and whatever locks a home,
// changes its members or erases its data is in internal/home.
//
// # Files
//
//   - cli_*: what all commands share. Help, JSON documents, errors and exit codes (cli_output.go), the terminal (cli_screen.go),
//     dropping root's privileges, and the restricted commands of SSH users.
//   - home_*: `init`, `id`, `backup` and `restore`.
//   - members_*: `found` and `join` (members_join.go); `invite`, `remove`, `code` and `confirm` (members_confirm.go); `address`
//     (members_address.go). cluster*: the same by hand, with roster files.
//   - keys_*: the ceremony that makes the threshold Paillier key, and backups of its shares.
//   - data_*: importing, describing and checking the hospital's table.
//   - run_*: `run`, as a daemon (run_service.go) or for a single study (run_study.go).
//   - status.go, doctor*: what a node is doing, and what is wrong with it.
//   - study_flags*: the flags that describe a study, which `demo`, `sim`, `testnet up` and `study propose` share.
//   - study*: proposing, approving and watching studies, and their results.
//   - program*: checking and serving a training program. model_*: `predict`, `model export` and `model activation`.
//   - record*: the audit record, and evidence of misbehaviour.
//   - demo*, testnet*: federations on this machine. `testnet up`, and `testnet strike` and `heal`, which inject and end faults,
//     are in testnet_up.go, and `testnet run` is in testnet.go. The simulator is `sim` (testnet_sim.go), and the experiments are
//     `reproduce` (testnet_reproduce.go).
//
// # The path of a command
//
// For `hospital-node study approve NAME --json`:
//
//  1. execute (cli_root.go) parses the arguments, and fromEnvironment completes the flags from HOSPITAL_NODE_*.
//  2. If root typed the command, actAsOwner (cli_privileges.go) switches to the account that owns the home.
//  3. approveStudy (study.go) calls the running node through a service.Client, on the Unix socket in the home.
//  4. finish (cli_output.go) writes the studyReport as one JSON document, and exitCode maps an error to the exit code. Without
//     --json, printf (cli_screen.go) has written the same facts for people.
package main
