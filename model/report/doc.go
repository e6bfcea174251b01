// Package report shows the answers to questions as aligned text for a terminal, as CSV for a spreadsheet, or as a page with
// figures. All of them hide counts below 5. The JSON output is that of analysis.Answer itself, with the names of R.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should run studies through
// the hospital-node command or its Python and R clients.
package report
