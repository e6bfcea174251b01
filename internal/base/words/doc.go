// Package words writes lists, numbers and names as people read them: on the page, in the commands, in the record
// and in results.
package words
