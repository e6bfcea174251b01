//go:build others && cgo

package others

/*
#cgo LDFLAGS: -lcrypto -lgmp
#include <gmp.h>
#include <openssl/bn.h>
#include <stdlib.h>

typedef struct {
	BN_CTX *context;
	BN_MONT_CTX *montgomery;
	BIGNUM *modulus, *base, *exponent, *power;
} openssl;

static openssl *newOpenSSL(const unsigned char *modulus, int length) {
	openssl *o = malloc(sizeof *o);
	o->context = BN_CTX_new();
	o->montgomery = BN_MONT_CTX_new();
	o->modulus = BN_bin2bn(modulus, length, NULL);
	o->base = BN_new();
	o->exponent = BN_new();
	o->power = BN_new();
	BN_MONT_CTX_set(o->montgomery, o->modulus, o->context);
	return o;
}

static int powerOpenSSL(openssl *o, unsigned char *to, int size, const unsigned char *base, const unsigned char *exponent, int length) {
	BN_bin2bn(base, size, o->base);
	BN_bin2bn(exponent, length, o->exponent);
	return BN_mod_exp_mont_consttime(o->power, o->base, o->exponent, o->modulus, o->context, o->montgomery)
		&& BN_bn2binpad(o->power, to, size) == size;
}

typedef struct { mpz_t modulus, base, exponent, power; } gmp;

static gmp *newGMP(const unsigned char *modulus, int length) {
	gmp *g = malloc(sizeof *g);
	mpz_inits(g->modulus, g->base, g->exponent, g->power, NULL);
	mpz_import(g->modulus, length, 1, 1, 0, 0, modulus);
	return g;
}

static void powerGMP(gmp *g, int secret, unsigned char *to, int size, const unsigned char *base, const unsigned char *exponent,
	int length) {
	mpz_import(g->base, size, 1, 1, 0, 0, base);
	mpz_import(g->exponent, length, 1, 1, 0, 0, exponent);
	(secret ? mpz_powm_sec : mpz_powm)(g->power, g->base, g->exponent, g->modulus);
	size_t used = (mpz_sizeinbase(g->power, 2) + 7) / 8;
	mpz_export(to + size - used, NULL, 1, 1, 0, 0, g->power);
}
*/
import "C"

import "math/big"

// A power computes base^exponent for a fixed modulus, with big-endian numbers. The result is as long as the base.
type power func(base, exponent []byte) []byte

// openSSL returns OpenSSL's constant-time exponentiation. Its memory is not freed until the process ends.
func openSSL(modulus *big.Int) power {
	m := modulus.Bytes()
	o := C.newOpenSSL(first(m), C.int(len(m)))
	return func(base, exponent []byte) []byte {
		to := make([]byte, len(base))
		if C.powerOpenSSL(o, first(to), C.int(len(to)), first(base), first(exponent), C.int(len(exponent))) == 0 {
			panic("OpenSSL failed")
		}
		return to
	}
}

// gmp returns GMP's exponentiation: mpz_powm_sec for secret exponents, and otherwise the faster mpz_powm.
func gmp(modulus *big.Int, secret bool) power {
	m := modulus.Bytes()
	g := C.newGMP(first(m), C.int(len(m)))
	var s C.int
	if secret {
		s = 1
	}
	return func(base, exponent []byte) []byte {
		to := make([]byte, len(base))
		C.powerGMP(g, s, first(to), C.int(len(to)), first(base), first(exponent), C.int(len(exponent)))
		return to
	}
}

// first returns the address of a slice's bytes for C.
func first(b []byte) *C.uchar { return (*C.uchar)(&b[0]) }
