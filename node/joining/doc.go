// Package joining connects hospitals that have no common roster yet, and members that agree on the next one. Package invitation
// defines their messages. The next roster may also bring a Paillier key, which the running nodes make together.
package joining
