// Package table reads a hospital's export, a delimited text or an Excel workbook, as the variables of a study's dictionary.
//
// [ReadDictionary] reads dictionary.toml, which is the same at every hospital, and [ReadMapping] reads table.toml, a hospital's own.
// [Open] reads the table that both describe. Its [Report] accounts for every row of the file, and lists by line what was guessed, left
// out or does not fit. It shows a cell's text only if 5 patients share it. [Describe] drafts both files.
//
// A file is read in three passes over its rows of cells. The first gives each row a role, such as patient or total; the second finds
// out how numbers and dates are written; the third reads the values.
package table
