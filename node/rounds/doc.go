// Package rounds runs secure aggregation over libp2p. It drives the state machine of package protocol, publishes its messages over
// pubsub, recovers lost ones by anti-entropy, and logs every message before it is sent, so that a restarted node resumes.
//
// [Sum] adds one vector to those of the other members. For an iterative computation, implement [Work], which says what each round
// sums and what follows from the sum, and run it with [New] and [Node.Run].
//
// The protocol reveals exactly one sum in each round. Whether that sum, or the difference of two sums, reveals too much about a
// patient is for the Work to decide: only [Training] and [Questions], as package job sets them up, apply disclosure rules.
package rounds
