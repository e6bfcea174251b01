// Package ranking computes the AUC and the calibration of scores across hospitals, without revealing a small group.
//
// There are at most ten groups of similar scores. Their limits are agreed before anybody is counted: tenths of a normal distribution
// with the scores' mean and SD. First hospitals say of each group whether they have enough patients with the event and
// without it (package disclosure), and limits fall until enough are left without any one hospital's. Only then groups are counted.
// [AUCOf] gives the AUC with the bounds that these counts allow.
package ranking
