// Package cohort reads the tables of a demonstration, which all lie on one machine: a user's own files, with a drafted dictionary
// if there is none, or the data of a built-in task. A single table is partitioned among the hospitals by patient or cluster.
package cohort
