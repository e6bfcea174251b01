// Package kernel multiplies and exponentiates batches of numbers modulo N², the arithmetic behind Paillier's cryptosystem.
//
// # Dual form
//
// A residue modulo N² is stored as two halves, x = x₀ + x₁·N, in Montgomery form. A product needs only a₀b₀ and a₀b₁ + a₁b₀,
// because the term a₁b₁·N² vanishes. Montgomery reduction of the low product finds r and q with a₀b₀ = r·R − q·N. r is the new low
// half, and −q is added to the sum that becomes the new high half. Counted in operations on numbers of the length of N, a product
// costs five (three multiplications and two reductions) instead of eight, and a square three and a half instead of six.
//
// # Kernels
//
// "ifma" processes eight numbers at once with AVX-512 IFMA, with digit j of all eight in one register. "fma" processes four, using
// AVX2 and the exact products of doubles that FMA provides. The command in folder gen generates the assembly of both. "portable"
// processes one number at a time in Go. "adx" is portable with its inner loops in assembly, for processors with two carry chains.
//
// A new Modulus uses the first kernel of [Kernels]. Values leave a Batch only in canonical form, so all kernels give the same
// bytes. ifma comes first and portable last. Which of fma and adx is faster depends on the processor's vector units, so a process
// times both once, for a few milliseconds. An assembly kernel is skipped if it fails a known-answer test, as fma does under valgrind.
//
// # Timing
//
// Methods are constant-time, so bases and exponents may be secret. Their time depends only on sizes: the length of N, the size of a
// batch, the length of the exponents in bytes, and the window. No branch or memory address depends on data, and tables are scanned
// in full. On the processors known to us, none of the instructions used has operand-dependent timing.
//
// Functions whose name contains VarTime are variable-time in their exponents, which must be public. Their bases may be secret where
// the function says so. Conversions from and to math/big leak the length of a number in words; conversions from and to bytes leak
// nothing. Scratch memory is reused and not erased.
//
// BenchmarkLeak compares the timings of two classes of secrets with a t-test. The address of a secret affects the time more than
// its value, so all secrets are first copied to the same buffer. |t| stays below 3 for every constant-time operation, as it does
// with random numbers in both classes, and exceeds 100 for the VarTime functions. The benchmark times only a few thousand
// exponentiations, so it would miss a small leak in them.
//
// # Design choices
//
// Each was measured against the alternative, at 2048 bits.
//
//   - One level of Karatsuba multiplication, used from 40 digits, makes a product a tenth cheaper. At 20 digits it makes squares
//     more expensive.
//   - Tables are scanned in full with permutations. A masked load that selects nothing incurs a microcode assist on a page that was
//     never written.
//   - The Go code processes four rows of limbs at a time. It does not reach 2.5 times the speed of math/big, whose inner loop is
//     assembly; the adx kernel does.
//   - Products of many powers share their squarings (Straus) for up to 36 groups of eight numbers, and use buckets (Pippenger) for
//     more.
//   - An exponent longer than N is divided by N, and the power for the quotient is computed modulo N. That saves a fifth of the
//     time of a partial decryption.
//   - A conversion costs more than two products, so ciphertexts should stay in a Batch.
//   - In fma, neither the order of the instructions nor the number of rows held in registers matters. The loop takes a sixth more
//     cycles than its instructions need on four pipes, and never waits for memory.
//
// Not tried: Karatsuba within the reduction, a second level of it, code for processors with IFMA whose units are half as wide,
// and arithmetic modulo N alone in ifma.
package kernel
