// Package screening finds the inputs that would spoil a model for new patients. [Unsuited] finds dates and row numbers, and [Leaks] finds
// signs of target leakage: inputs that are known only once the outcome is. [Determined] finds linear relations between inputs, and
// [Order] finds the levels that are stages, grades or bands.
//
// What it finds depends on single patients, so it is only for the person who holds the tables. No node calls it.
//
// A column is determined if the others explain 99 % of its variance, given three rows for each column. If one row has most of a number's
// variance, the relation must also hold without that row. [Determined] says which of the related inputs stays.
//
// The signs of leakage, and when each counts:
//
//   - A name such as futime or os_months, or time beside a status: the outcome has at most four classes.
//   - An input's absence, or some of its levels, single out a class: Youden's index is at least 0.9; or they are 98 % pure, and cover
//     half of the class (levels: three quarters).
//   - One value of a number singles out a class, or its intervals separate the classes: Youden's index is at least 0.95; the smallest
//     classes, up to a sixth of the rows, need not be separated.
//   - An input ranks the patients as a numeric outcome does: Spearman's correlation is at least 0.98.
package screening
