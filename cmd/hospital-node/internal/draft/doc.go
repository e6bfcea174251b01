// Package draft turns the flags that describe a study, and the proposer's table, into that study's files. It serves `study propose` and
// the three rehearsals alike, and prints nothing.
//
// A [Request] has the flags. A [Dictionary] is given, taken from an earlier study, or drafted by [Request.DraftDictionary]. [New] puts
// it into a temporary [Folder], and [Folder.Write] adds the study. [Rehearse] takes all these steps for the tables of a rehearsal.
package draft
