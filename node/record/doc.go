// Package record keeps a hospital's audit log of the studies that it took part in. Each event is a line in a hash chain, which
// makes later changes evident. docs/reference/record.md says what that proves.
package record
