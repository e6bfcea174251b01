package cli

// This file renders the command line's output for people. On a terminal it wraps prose at the window's width, highlights
// events and warnings, and keeps one progress line below everything else. Pipes and files get the text exactly as it was written.
