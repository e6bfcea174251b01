// Package garbled is an exhibit, and not for use by studies. One hospital has a linear model, and another a patient. A garbled
// circuit tells the second one on which side of the model's border the patient is. It shows a method that the poster "did not
// explore", beside the same question on shares.
//
// The circuit adds numbers. Its gates are the half gates of Zahur, Rosulek and Evans ("Two Halves Make a Whole", Eurocrypt 2015)
// with free XOR (Kolesnikov, Schneider 2008) and point-and-permute (Beaver, Micali, Rogaway 1990). Its inputs come by the
// oblivious transfer of Chou and Orlandi ("The Simplest Protocol for Oblivious Transfer", 2015) on ristretto255. All of this is
// for hospitals that follow the protocol. One that does not can garble another question.
package garbled
