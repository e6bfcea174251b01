// Package training turns the state of a study that trains, by nnet or by a program, into results: the best and the last model,
// the joint learning curve, and this hospital's own.
//
// The joint curve and the models come from the state that hospitals share, so they can be written after any round, and after the
// study has stopped. What only this hospital knows is in a journal in the study's folder.
package training
