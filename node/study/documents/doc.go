// Package documents stores the PDF attachments of studies, such as an ethics approval, under their SHA-256. They come from other
// hospitals, so the program never parses them, and hands them to readers unchanged.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/node/secagg] for secure sums, and the hospital-node command with --json to operate a node.
package documents
