// Package curve holds the learning curve of a training, whether nnet or a program trains, and the rule that chooses its best
// round and stops it early (rule.go, search.go, vote.go).
//
// The joint curve is computed from revealed sums alone and is part of the state that hospitals share, so a hospital that was
// offline has the same one. A hospital's own curve has the same form and never leaves it.
package curve
