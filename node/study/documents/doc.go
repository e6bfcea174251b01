// Package documents stores the PDF attachments of studies, such as an ethics approval, under their SHA-256. They come from other
// hospitals, so the program never parses them, and hands them to readers unchanged.
package documents
