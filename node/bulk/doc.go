// Package bulk transfers content that is too large for a pubsub message, such as updates and models, between hospitals. Such a part
// is named by the Merkle root of its chunks (protocol.Ref), and comes from any hospital that has it. Each chunk is verified on its
// own and never requested again, even after a broken connection or a restart.
package bulk
