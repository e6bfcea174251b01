// Package durable writes files so that neither a crash nor a full disk leaves part of a write behind. [WriteFile] replaces a file
// atomically, and [Append] extends one. [WithReserve] lets the writes that precede a deletion succeed on a full disk.
package durable
