// Package page is the node's web interface, where a hospital's staff approve studies and see their results, the other hospitals and
// the audit record. It works without scripts and by keyboard, and a decision needs a signed-in person. Its texts are the same as on
// the command line.
//
// Start with routes.go. Each route is a method of [Server] that fills a view struct from the service, and renders it with the
// template of the same name in views/. server.go checks the host and origin of every request, and people.go keeps the links,
// passphrases and sessions. These files are one tab or page each: now, studies, study, decide, results, hospitals, record and
// register. The others serve several pages: frame.go is the layout, live.go makes a page reload, past.go reads studies from the audit
// record, weigh.go lists the risks of a study, contact.go formats whom to call, and ceremony.go describes a key generation.
package page
