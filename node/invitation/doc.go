// Package invitation defines how hospitals agree on a roster without exchanging files: invitations, the code that their operators
// compare in a call, the messages between hospitals, and the state of all this in a home. It uses no network; package joining
// carries the messages.
package invitation
