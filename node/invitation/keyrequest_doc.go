package invitation

// This file holds the two files through which commands and a running node cooperate to make a Paillier key. Commands write
// the Request, which is this hospital's consent, and the node writes the Progress. Each file has one writer, so neither needs a lock.
// Both name a roster and lose their meaning when the home has the next one. Neither contains a secret.
