// Package ranking computes the AUC and the calibration of scores across hospitals, without revealing a small group.
//
// Scores are binned at the deciles of a normal distribution with their mean and standard deviation, so the bins (tenths) are fixed
// before anybody is counted. A first sum ([Sizes]) shows whether each bin has enough patients with and without the event (package
// disclosure). Adjacent bins are merged into groups (lots) until all have, even without any one hospital's patients. Only then does a
// second sum ([Counts]) count the groups. [AUCOf] gives the AUC with the bounds that these counts allow.
package ranking
