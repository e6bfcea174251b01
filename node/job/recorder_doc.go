package job

// This file writes the events of one study into a hospital's record: which rows it uses, who was in each aggregate, how
// many bytes went to whom, and how it ended.
