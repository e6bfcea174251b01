// Package service is the daemon of a hospital's node: it exchanges proposals and decisions with the other members, runs approved
// studies one at a time, and serves the local API that the command line and the page use. There is no coordinator. Each node
// derives its next action from the signed notices (package proposal), and logs what leaves the hospital in its audit record.
//
// [Service.Run] is an event loop that owns all state of the studies. A [Client] calls it from another process.
package service
