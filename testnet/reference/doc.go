// Package reference computes what only somebody with all tables can compute: a study's sums without secure aggregation ([Plain]),
// federated averaging of the unprotected updates ([FedAvg]), what is needed to replay a training on shares ([Attempts]), pooled and
// single-site models ([Compare], [CompareNetwork]), the joint model's loss on the pooled test patients ([LearningCurve]), and every hospital's own curve
// ([Trainings]). No node has this view.
package reference
