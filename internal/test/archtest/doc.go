// Package archtest checks the direction of imports that docs/design/architecture.md describes, and the list of exported names.
package archtest
