// Package node is one hospital's libp2p node: its home directory, its identity, the signed roster of its federation, its
// connections and its pubsub router. Only members of the roster can connect.
//
// Start with [Open], and hand the [Hospital] to a package that computes. To add a vector to those of the other members by secure
// aggregation, every member runs:
//
//	h, err := node.Open(home, node.Options{})
//	defer h.Close()
//	sum, included, err := rounds.Sum(ctx, h, "pilot", []int64{1, 2}, 1000)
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
// # Packages below node
//
//   - rounds: secure aggregation, as one Sum or as many rounds of a Work of your own. It applies no disclosure rules by itself.
//   - programs: interactive multi-party protocols, such as training on secret shares and distributed key generation.
//   - job: a study file at one hospital, with its table, disclosure rules, record and results.
//   - identity, roster and study: keys, members and study files, without any network.
//
// The others, such as service, page, proposal and store, are parts of the hospital-node command. So are the methods of Hospital
// beyond Open, Listen, Addresses and Close.
package node
