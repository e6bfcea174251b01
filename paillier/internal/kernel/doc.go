// Package kernel multiplies and exponentiates batches of numbers modulo N², the arithmetic behind Paillier's cryptosystem.
//
// # Dual form
//
// A number x modulo N² is stored as two halves, x = x₀ + x₁·N, in Montgomery form. A product needs only a₀b₀ and a₀b₁ + a₁b₀,
// since a₁b₁ is a multiple of N². Montgomery's reduction of the low product finds r and q with a₀b₀ = r·R − q·N. r is the new low
// half, and −q is added to the sum that becomes the new high half. The unit of cost is an operation on numbers of the length of
// N. A product costs three products and two reductions, so five units. A product modulo N² in one piece costs eight. A square
// costs three and a half, instead of six.
//
// # Kernels
//
// "ifma" computes on eight numbers at once with AVX-512 IFMA, with digit j of all eight in one register. "fma" computes on four,
// with AVX2 and the exact products of two doubles that FMA gives. The program in folder gen writes the assembly of both.
// "portable" computes on one number at a time, in Go. "adx" does the same, with its inner loops in assembly for processors with
// two carry chains.
//
// A new Modulus uses the first kernel of [Kernels]. Everything that leaves a Batch is canonical, so every kernel gives the same
// bytes. The order depends only on the processor's type and the environment. If it were measured at the start, a busy machine
// could choose another kernel. So fma comes before adx only where measurements showed it to be faster: on AMD's Zen 3. A kernel
// in assembly is left out if it gets a known product wrong, as fma does under valgrind.
//
// # Time
//
// The time of a method depends only on sizes: the length of N, the count of a batch, the length of exponents in bytes, a window.
// So methods may be used on secret numbers and secret exponents. There are no branches on data, and no loads from places that
// depend on data (tables are read in full). On the processors that we know, the time of no instruction depends on its operands.
//
// Functions whose name contains VarTime take public exponents, and their time depends on these. The bases may be secret where the
// function says so. Conversions from and to math/big leak the length of a number in words. Those from and to bytes leak nothing.
// Working memory is reused, not erased.
//
// BenchmarkLeak compares times for secrets of two classes. The place of a secret in memory makes more difference than its value,
// so all are copied to one place first. |t| stays below 3 for every operation on secrets, as for random numbers in both classes.
// It is above 100 for functions with VarTime. The benchmark would not notice a small leak of an exponentiation, of which there
// are only some thousands.
//
// # Choices
//
// Each was measured against the alternative, at 2048 bits.
//
//   - One level of Karatsuba's method from 40 digits on makes a product a tenth cheaper. At 20 digits squares become more
//     expensive.
//   - Tables are read in full with permutations. A masked load that selects nothing takes a microcode assist on a page that was
//     never written.
//   - Go code works on four rows of limbs at a time. Alone it does not reach 2.5 times the speed of math/big, whose inner loop is
//     assembly. With two carry chains it does.
//   - Products of many powers share squarings (Straus) for up to 36 groups of eight numbers, and use buckets (Pippenger) above.
//   - An exponent longer than N is divided by N, and the power for the quotient is computed modulo N. Partial decryptions take a
//     fifth less time.
//   - Conversions cost more than two products, so keep ciphertexts in a Batch.
//   - In fma, the order of instructions and the number of rows in registers make no difference. The loop needs a sixth more
//     cycles than its instructions take on four pipes, and never waits for memory.
//
// Not tried: Karatsuba within the reduction, a second level of it, code for processors with IFMA whose units are half as wide,
// and arithmetic modulo N alone in ifma.
package kernel
