// Package packcheck looks for a hospital's patients in the files of a packed program, which a proposal sends to every member.
//
// Describe the patients with [Patients.AddExport] and [Patients.AddTable], and call [Patients.Search].
//
// The search guards against an oversight, and not against an author who hides data. It finds exact copies of the table and its
// images, and rows that are written as text or in a workbook, also inside zip, gzip and tar archives. It does not decode other binary
// formats, such as Parquet or pickles, and does not recognise values that were rescaled or images that were converted.
//
// A match must be too long to be a coincidence. Among a few hundred distinct patients, three rows in any order suffice, and so does one
// row with eight different numbers. Where many patients have equal rows, it takes a longer run in the table's order.
package packcheck
