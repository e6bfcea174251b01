// Package archtest checks the direction of imports that docs/architecture.md describes, and the list of exported names.
package archtest
