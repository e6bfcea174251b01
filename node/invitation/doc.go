// Package invitation defines how hospitals agree on a roster without exchanging files: invitations, the code that their operators
// compare in a call, the messages between hospitals, and the state of all this in a home. It uses no network; package joining
// carries the messages.
//
// A hospital invites others ([State.Invite]), and each answers with its card. The inviter then proposes a roster, called an offer
// until it is in force. The operators compare its [Code] and confirm it, their nodes sign it ([State.Settle]), and a roster with
// enough signatures is adopted ([State.Adopt]).
//
//   - state.go: the [State] of a home, and its file.
//   - change.go: what operators ask for: founding, inviting, joining and removing.
//   - offers.go: receiving ([State.Hear]), sending ([State.Say]), signing and adopting offers.
//   - consent.go, withdrawn.go: a consent is final, also if the offer was withdrawn meanwhile.
//   - key.go: offers that bring a jointly generated Paillier key, which nodes sign without a call.
//   - invitation.go, code.go, message.go: what people paste, what they read out, and what nodes send.
//   - texts.go: rosters that were parsed or encoded lately.
//   - stand.go: the line of progress that operators see.
package invitation
