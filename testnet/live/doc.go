// Package live serves the page of `hospital-node testnet up`: the hospitals and their connections, the round in progress, the
// learning curve, and buttons for faults and for the pace. Start with [Serve].
//
// The page shows only what the nodes report. A post's path: rig's hook in the node sends it over the control socket, the
// federation's console passes it to state.observe (state.go), which files it under its round (round.go), and the browser's pending
// request for the next version is answered (server.go) with the whole page (view*.go, page.html.tmpl). page.js patches the document
// with it. What a node knows of its study, such as the learning curve and a pause, is polled from its local interface (poll.go).
//
// Not all figures are the nodes': alone.go trains each hospital's own model and repeats the joint training, since only a testnet can
// always test them on everybody's patients.
package live
