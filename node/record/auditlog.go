package record

// This file has the kinds and parts of events that the audit record has gained since the API of package record was frozen.
// [FindGap] decides whether a restore may have erased a study's lines from that record, and [FindInterruption] whether a
// crash or a full disk may have cost one.

// Adopted says that a stopped training's model was fetched from Hospital. What has its round, and where the replaced model is kept.
const Adopted = "adopted"

// Restored says that the home was restored from a backup at the event's Time. The node writes it when it next starts.
const Restored = "restored"

// Members says that a Roster with Count members has come into force at this hospital. What names those that have joined or left.
const Members = "members"

// TrainingStep is the What of a round that sums the updates of a model.
const TrainingStep = "a step of the model"
