// Package node is one hospital's libp2p node: its home directory, its identity, the signed roster of its federation, its
// connections and its pubsub router. Only members of the roster can connect.
//
// Start with [Open], and hand the [Hospital] to a package that computes. A program that only sums vectors by secure aggregation starts
// with package secagg instead, which opens the home itself.
//
// `hospital-node found` and `join` make a home. A program can make a federation itself, here with all members in one process:
//
//	keys[i], err = identity.Generate(homes[i])           // for each member, in an empty directory
//	cards[i], err = roster.NewCard(keys[i], names[i], nil)
//	members, err := roster.New("example", cards, 0, 0)   // tolerates no malicious member and no dropout
//	err = members.Sign(keys[i])                          // by each member
//	nodes[i], err = node.Open(homes[i], node.Options{
//		Roster: members,
//		Listen: []string{"/ip4/127.0.0.1/tcp/0"},
//		Dial:   func(p protocol.Party) []string { return nodes[p-1].Addresses() }, // where cards have no address
//	})
//
// # The caller's duties
//
// A home belongs to one process at a time, which Open enforces with a lock, and a Hospital computes one study at a time. Keep the
// home on a local disk and never run a copy of it: its logs are what stops a restarted node from signing two different messages.
// Close the Hospital when its studies have returned.
//
// # The path of a connection
//
//  1. [Open] verifies the roster and creates the libp2p host (hospital.go, host.go). [Hospital.Listen] starts one dialling loop
//     for each member (keepDialling, peers.go).
//  2. The loop dials the member's latest signed address (peers_addresses.go), through a web proxy if there is one (proxy*.go). Two
//     members without an address meet in a circuit through a third (relay_client.go), and then try to connect
//     directly (relay_holepunch.go).
//  3. The other end bounds pending handshakes (host_handshakes.go). TLS authenticates both keys, and rosterGater (host.go) closes
//     the connection unless the roster has them.
//  4. Pubsub (pubsub.go) and the streams of [Hospital.NewStream] share the connection, and [Hospital.Status] lists it
//     (status_links.go). If a dial fails, the status has a diagnosis instead (peers_diagnosis.go).
//  5. Beside a QUIC connection, a hospital dials a TCP connection for large downloads (peers_bulk.go).
//  6. A connection that falls silent is closed (peers_liveness.go), and so is a duplicate (peers_duplicates.go). One that carries
//     little gives way to the other transport (peers_linecheck.go). Duplicates that end at two copies of a home stop both
//     (peers_copies.go).
//
// # Files
//
//   - hospital*: the Hospital, its goroutines, and the error of an aborted study.
//   - home*, settings*: checks of the home directory, and config.toml.
//   - host*: the libp2p host: transports, TLS, the connection gater, resource limits, and the peers that hold an invitation.
//   - peers*: dialling the members, their addresses and clocks, the failure detector, impaired transports, and why one is unreachable.
//   - relay*: circuit relay v2, as a service and as a client, and hole punching (DCUtR).
//   - proxy*: dialling through an HTTP proxy.
//   - pubsub*: the flooding router that all studies share, the audience of each topic, and the limit on subscriptions.
//   - linecheck*, disk*: what a connection carries, and how much room the home has.
//   - status*, version.go: what `status` and `doctor` report.
//   - metrics*: Prometheus metrics, /healthz and /readyz.
//
// # Packages below node
//
// Computation: protocols driven over network and disk. The core is secagg, driver and what they import.
//
//   - secagg: secure aggregation of plain vectors, round after round. It imports no model, and applies no disclosure rules.
//   - rounds: secure aggregation in a study, or of a Work of your own.
//   - driver: the rounds of both, over libp2p and the write-ahead log.
//   - mpc: interactive multi-party computation on secret shares, and key generation.
//   - trainer: federated training with a user's program, such as a PyTorch script.
//   - bulk: chunked peer-to-peer transfer of large updates and models.
//   - frame, streams: the encoding of streams, and the audience of each.
//
// Federations: who the members are.
//
//   - identity: a hospital's Ed25519 key, and the signatures and sealed boxes made with it.
//   - roster: the signed list of members, with its epoch and fault thresholds, and their new addresses.
//   - invitation: the rules and messages by which hospitals agree on a roster and on a key.
//   - joining: the same over the network, for new and for running nodes.
//   - ceremony: the stored state of a distributed Paillier key generation.
//
// Studies: what is computed, and who has agreed to it.
//
//   - study: the study file, its defaults and its hash. Below it are the proposals and decisions, and the catalogue of a home.
//   - service: the daemon that exchanges them and runs approved studies, with its local API.
//   - page: the web interface to that daemon.
//   - job: one study at one hospital, from its table to its results.
//   - health: whether a study makes progress, and who delays it.
//
// Disclosure control: what may leave the hospital.
//
//   - policy: the hospital's own disclosure rules, which no study overrides.
//   - tables: snapshots of the patient table, and the comparison of one with the next.
//   - memory, repeat: which patients earlier questions used, and which trainings would retrace earlier ones.
//   - budget: the differential privacy accountant.
//   - record: the hash-chained audit log.
//
// The home directory.
//
//   - store: the lock, and the write-ahead logs and state from which a study resumes.
//   - results: the files of a finished study.
//   - backup: encrypted backups of a whole home.
//   - migrate: the conversion of files that earlier releases have stored.
//   - ipc: signals between a command and the running node.
//   - nodetest, simhost: homes, federations and simulated hosts for tests.
//
// docs/library.md lists the names that are promised to other programs.
package node
