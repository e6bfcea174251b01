// Package glm answers the regressions of an outcome that is not a survival time, by maximum likelihood.
//
//   - lm and glm: iteratively reweighted least squares (McCullagh, Nelder 1989). confint: profile likelihood (Venzon, Moolgavkar
//     1988).
//   - logistf: Firth's penalty (1993). glmnet: ridge regression (Hoerl, Kennard 1970).
//   - polr: proportional odds (McCullagh 1980). multinom: multinomial logits. glm.nb: negative binomial (Venables, Ripley 2002).
//   - glmer: a random intercept, by quadrature. lmer: the same by ML or REML (Patterson, Thompson 1971).
//
// All reveal the moments of the columns, and the loss, gradient and Hessian at each iterate. For a linear model that amounts to
// the cross-products of all columns and the outcome. Mixed models add the number of groups, and reveal no group's intercept.
package glm
