// Package spdz implements secure multiparty computation on matrices of fixed-point numbers, with the training of neural networks
// and regressions built on it. Every party calls [New] on its interactive.Channel, and then the same methods of the [Engine] in the
// same order.
//
// Values are Shamir-shared with threshold t among n ≥ 2t+1 parties, in the field of package sharing/wide. Addition is local. So is
// multiplication, but it yields a sharing of degree 2t (a [Product]) that needs a degree reduction: the parties open m = xy + r for
// a shared random mask r and set [xy] = m − [r]. Taking (m≫f) − [r≫f] instead truncates f fractional bits in the same step. A dot
// product of any length needs one reduction, and independent reductions share one round.
//
// All correlated randomness comes from pseudorandom secret sharing (PRSS), in which every set of n−t parties shares a seed (Cramer,
// Damgård, Ishai 2005, "Share conversion, pseudorandom secret-sharing and applications to secure computation", with its section on
// bounded integers). The masks therefore need neither messages nor a dealer, and no malicious party can make [r] and [r≫f]
// inconsistent. The C(n, t) seeds limit n to 10.
//
// The engine is secure with abort against t malicious parties, or against t semi-honest ones if Config.Passive is set. Package
// dishonest supplies a [Backend] for a dishonest majority.
//
// Every [Secret] carries its number of fractional bits and a public bound on its absolute values, called its reach. An operation
// whose result could outgrow its mask is refused before anything is sent. A range check is called a promise in the exported names.
//
// A value of reach r with f fractional bits takes math.Ilogb(r)+1+f bits, of the [Engine.Magnitude] that a mask can hide. Expressions
// of the form magnitude − bits − Ilogb(reach) − c therefore give the fractional bits that are left for another factor. Bounds such as
// 1.01 and 1.1 stand for 1 with a margin for rounding.
package spdz
