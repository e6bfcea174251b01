// Package plain says in plain English what a question asks and what a variable is called: for those who decide about
// a study, and for those who read its results.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should run studies through
// the hospital-node command or its Python and R clients.
package plain
