// Package stopped brings the hospitals of a stopped training to the same model.
//
// A training that is stopped has no result that all have signed. Each hospital keeps the last state that it has reached, which is an
// old one if it was offline. So the hospitals that took part exchange claims: each signs its last round and a salted hash of its state.
// One that is behind fetches the latest state that more than f others have signed, of which at least one is honest. Until a hospital
// knows that nobody has come further, its results carry a caution.
//
// Where f is 0, one signature is enough, so a single member could pass off any state as a later one. A model is therefore final once all
// have been heard and none has come further, and the node then also refuses a notice that the training has finished. Until then, a model
// that is replaced stays among the results, and the record says so.
//
// A hospital that has withdrawn exchanges claims, but gets no salt, and neither receives nor sends a state. The claims travel on
// streams of their own, and not in notices.
package stopped
