// Command hospital-node runs one hospital of a federation for federated learning and statistics without a central server, and
// simulates whole federations on one machine (`hospital-node demo`). docs/reference/cli.md lists its commands.
//
// Start with newRoot (cli_root.go), which assembles the commands. A command `x` consists of newX or NewX, which defines its flags, a
// function that does the work, and an xReport, which is its result under --json and whose fields never change between releases.
//
// # Packages
//
// These are below internal, and each imports only those before it:
//
//   - cli: what all commands share: printing, JSON documents, errors and exit codes.
//   - membercmd: `init`, `found`, `join`, `confirm`, `invite`, `remove`, `keys`, `backup` and `restore`.
//   - datacmd: `data`.
//   - nodecmd: `run`, `page`, `status` and `doctor`.
//   - modelcmd: `predict` and `model`.
//   - programcmd: `program`.
//   - studycmd: `study`, `record` and `evidence`.
//   - draft: the files of a study that flags describe.
//
// They have the flags, the prompts and the printing. The node itself is assembled in internal/daemon, and whatever locks a home,
// changes its members or erases its data is in internal/home.
//
// # Files
//
// This package keeps the four commands that describe a study by the same flags.
//
//   - cli_*: the root command, help, guesses at what was meant, and the restricted commands of SSH users.
//   - study_flags*: the flags that `demo`, `sim`, `testnet up` and `study propose` share.
//   - study_propose*: `study propose`.
//   - demo*, testnet*: federations on this machine. `testnet up`, and `testnet strike` and `heal`, which inject and end faults,
//     are in testnet_up.go, and `testnet run` is in testnet.go. The simulator is `sim` (testnet_sim.go), and the experiments are
//     `reproduce` (testnet_reproduce.go).
//
// # The path of a command
//
// For `hospital-node study approve NAME --json`:
//
//  1. execute (cli_root.go) parses the arguments, and cli.FromEnvironment completes the flags from HOSPITAL_NODE_*.
//  2. If root typed the command, App.ActAsOwner switches to the account that owns the home.
//  3. approveStudy (internal/studycmd) calls the running node through a service.Client, on the Unix socket in the home.
//  4. App.Finish writes the studycmd.Report as one JSON document, and App.End maps an error to the exit code. Without
//     --json, App.Printf has written the same facts for people.
package main
