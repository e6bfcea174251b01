// Package archtest checks the direction of imports that docs/design/architecture.md describes.
package archtest
