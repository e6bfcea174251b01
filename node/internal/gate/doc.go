// Package gate adds optional values to a secure sum, and reveals their total only if enough hospitals contributed.
//
// Secure aggregation guarantees that a sum has a minimum number of hospitals. That does not protect a value which only some of
// them have: if the others add zero, the total is one hospital's value. Who is in the sum is decided after the hospitals have
// posted, so no hospital can know in advance whether it is safe to contribute.
//
// A contributor i therefore adds a self-mask to its values and splits the mask's seed into Shamir shares, as in Bonawitz et al.
// (CCS 2017). The shares travel in the same sum. In slot (i, j), hospital i adds the share for j plus a pad that only i and j can
// derive, and j subtracts that pad if it contributes too. The sum thus shows the share exactly when both are contributors in it.
// With at least Threshold contributors everybody reconstructs every seed and removes the masks; the individual values remain
// hidden by the secure sum. With fewer, the sum alone reconstructs no seed. But a hospital that does not contribute can remove
// its pads, so the total of c contributors is hidden only from fewer than Threshold−c such hospitals. Reading a lone contributor's
// values thus takes Threshold−1 other hospitals, as reading an update does.
//
// The sum reveals who contributed. A gate takes 6n² words for n hospitals, and 3 for each value. Numbers are split into words, so
// the sum also shows how often the words of all contributors carried.
package gate
