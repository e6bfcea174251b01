// Package table reads a hospital's export, a delimited text or an Excel workbook, as the variables of a study's dictionary.
//
// Start with [Open]. [ReadDictionary] reads dictionary.toml, which is the same at every hospital, and [ReadMapping] reads table.toml,
// a hospital's own. Open reads the table that both describe. Its [Report] accounts for every row of the file, and lists by line what
// was guessed, left out or does not fit. It shows a cell's text only if 5 patients share it. [Describe] drafts both files.
//
// # The path of a value
//
// The cell "72,5" in the column "Gewicht" of a compressed CSV file becomes the variable weight in three passes over the rows:
//
//  1. The file is loaded, decompressed, decoded to UTF-8 and split into cells (source_*.go), which makes a sheet. The first pass finds
//     the header, and gives each row a role, such as patient or total (sheet_*.go).
//  2. The loader (read.go) binds the variable to the column that [PairHeadings] finds. The second pass finds that its decimal mark is
//     a comma (cell_formats.go).
//  3. The third pass parses the cell, unless table.toml recodes it or it means missing (cell_values.go). The number is then rounded to
//     the variable's step and checked against its range (read_variables.go), and ends in [Table.Columns].
//
// # Files
//
//   - dictionary*, mapping: dictionary.toml and table.toml.
//   - source*: the bytes of a file or a command's output, their limits, compression, encoding and separator. source_unpack.go also
//     recognises the formats that are not read, such as SPSS or Parquet, and says how to convert them.
//   - workbook*: the same for Excel.
//   - sheet*: the header, the rows that are no patients, and the column that identifies patients.
//   - cell*: numbers, dates, recoding and missing values.
//   - read*: from columns to variables, populations and one row for each patient.
//   - doubt*: cells that can be read but probably mean something else, such as 999 or a number in another unit.
//   - files*, folder*: columns that name images, and folders of images in place of a table.
//   - report*: what `data check` prints.
//   - draft*: what `data describe` proposes: the type, levels, range and unit of each column.
//   - table*: the result, and writing it as CSV or beside the original rows.
package table
