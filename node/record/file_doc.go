package record

// This file has the format of the audit record: its events, the lines that chain them, the commitments that stand for private
// values, and the lock of the file. Package record writes and verifies the record, and package outline reads it in brief.
