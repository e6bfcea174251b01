// Package results writes the results of a finished study into a folder: answers as JSON, CSV and HTML, models, and predictions for
// a hospital's own patients. It also stores the answers whole, and the node serves them from there: see [StoredFile].
package results
