// Package cohort gives the hospitals of a rehearsal their tables, which all lie on one machine: a user's own files, or the data of a
// built-in task.
//
// It returns files. [Sources] makes a hospital of each, [SplitFile] divides a single table by patient or cluster, and
// [Source.Import] adds one to a home, whose node then decides about its cells. [Spool] first copies what can be read only once, and
// [Draft] drafts a dictionary that covers all tables.
package cohort
