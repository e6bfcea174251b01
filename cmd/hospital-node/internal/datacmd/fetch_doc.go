package datacmd

// This file downloads public data sets into files. A download is converted to the form that the project's tasks describe,
// checked against a SHA-256 that is part of the program, and put in place atomically: a file is there and right, or it is not
// there.
