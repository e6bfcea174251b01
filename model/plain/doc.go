// Package plain says in plain English what a question asks and what a variable is called: for those who decide about
// a study, and for those who read its results.
package plain
