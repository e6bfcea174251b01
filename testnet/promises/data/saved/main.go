// Command saved opens what users of the library have stored.
//
//	saved FILE             prints the values in shares or ciphertexts that were saved as JSON
//	saved FOLDER RELEASE   resumes that release's series of package secagg
package main

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"os"
	"path/filepath"

	"consilium/paillier"
	"consilium/sharing"
)

func main() {
	if len(os.Args) == 3 {
		for _, s := range stored[os.Args[2]] {
			s.resume(os.Args[1])
		}
		return
	}

	if filepath.Base(os.Args[1]) == "shares.json" {
		var shares []sharing.Share
		load(os.Args[1], &shares)
		check(json.NewEncoder(os.Stdout).Encode(must(sharing.Combine(shares[1:]))))
		return
	}

	var public struct {
		Threshold paillier.ThresholdKey
		Shares    []sharing.Share
	}
	load(filepath.Join(filepath.Dir(os.Args[1]), "public.json"), &public)
	key := &public.Threshold
	checkGob(filepath.Join(filepath.Dir(os.Args[1]), "public.gob"), key)

	encrypted := struct {
		First     *paillier.Ciphertexts
		KeyShares [][]byte
	}{First: must(key.DecodeCiphertexts(nil))}
	load(os.Args[1], &encrypted)

	var partials []*paillier.Partials
	for _, share := range encrypted.KeyShares {
		partials = append(partials, must(key.PartialDecryptUnproved(must(key.DecodeKeyShare(share)), encrypted.First)))
	}
	packing := must(paillier.NewPacking(key.Bits(), 100<<20, 2, 2))
	decrypted := must(packing.UnpackFloats(must(key.Combine(partials)), 1, 20))
	check(json.NewEncoder(os.Stdout).Encode([][]float64{decrypted, must(sharing.CombineFloats(public.Shares[1:], 20))}))
}

// checkGob checks that a file of encoding/gob has the same key.
func checkGob(file string, key *paillier.ThresholdKey) {
	var public struct{ Threshold *paillier.ThresholdKey }
	check(gob.NewDecoder(bytes.NewReader(must(os.ReadFile(file)))).Decode(&public))
	if !bytes.Equal(must(json.Marshal(public.Threshold)), must(json.Marshal(key))) {
		panic(file + " has another key")
	}
}

func load(file string, into any) { check(json.Unmarshal(must(os.ReadFile(file)), into)) }

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
