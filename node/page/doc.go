// Package page is the node's web interface, where a hospital's staff approve studies and see their results, the other hospitals and
// the audit record. It works without scripts and by keyboard, and a decision needs a signed-in person. Its texts are the same as on
// the command line.
package page
