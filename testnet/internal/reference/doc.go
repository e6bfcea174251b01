// Package reference computes what only somebody with all tables can compute during a training: federated averaging of the
// hospitals' unprotected updates ([FedAvg]), the joint model's loss on the pooled test patients ([LearningCurve]), and every
// hospital's own curve ([Trainings]). No node has this view.
package reference
