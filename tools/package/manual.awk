# docs/reference/cli.md as a manual page, with each command's description and examples from the help of the program in the variable `program`.
function plain(s) {
  gsub(/\\/, "\\e", s)
  gsub(/\\e\|/, "|", s) # in a table
  gsub(/`|\*\*/, "", s)
  gsub(/-/, "\\-", s)
  return s ~ /^[.']/ ? "\\&" s : s
}
function explain(command,    help, line, part) {
  help = "\"" program "\" help " command " --all"
  part = "description"
  while ((help | getline line) > 0) {
    if (line == "Usage:" || line == "Examples:") part = line
    else if (line == "" && part != "description") part = ""
    else if (part == "description") print line == "" ? ".PP" : plain(line)
    else if (part == "Examples:") print ".nf\n" plain(line) "\n.fi"
  }
  if (close(help)) exit 1
}
BEGIN {
  print ".TH HOSPITAL\\-NODE 1 \"\" \"hospital\\-node " version "\"\n.nh\n.ad l\n.SH NAME\nhospital\\-node \\- hospitals answer questions and train models together, without a server"
  print ".SH SYNOPSIS\nhospital\\-node COMMAND [FLAG...]\n.SH DESCRIPTION"
}
/^# / || /^Made from the program/ || /^\|---/ || /^\| setting \|/ { next }
match($0, /^## `hospital-node( [a-z-]+)+[ `]/) { command = substr($0, 19, RLENGTH - 19) }
/^## / { print ".SH \"" plain(substr($0, 4)) "\""; next }
command != "" && $0 != "" { explain(command); command = ""; next } # in place of its summary
match($0, /^- `--[a-z0-9-]+`: /) { print ".TP\n.B " plain(substr($0, 3, RLENGTH - 4)) "\n" plain(substr($0, RLENGTH + 1)); next }
{ sub(/^\[Shared\]\(#shared-flags\)/, "Shared flags") }
/^\| / { # | setting | meaning | default | example |
  gsub(/\\\|/, "\001")
  split($0, cell, / *\| */)
  for (i in cell) gsub(/\001/, "|", cell[i])
  print ".TP\n.B " plain(cell[2]) "\n" plain(cell[3]) (cell[4] == "" ? "" : "; default: " plain(cell[4])) (cell[5] == "" ? "" : "; such as " plain(cell[5]))
  next
}
/^$/ { print ".PP"; next }
{ print plain($0) }
