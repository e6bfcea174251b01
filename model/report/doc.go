// Package report shows the answers to questions as aligned text for a terminal, as CSV for a spreadsheet, or as a page with
// figures. All of them hide counts below 5. The JSON output is that of analysis.Answer itself, with the names of R.
package report
