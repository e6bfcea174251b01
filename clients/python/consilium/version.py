"""The release of hospital-node that this library belongs to. A test keeps it equal to that of node/version.go."""

RELEASE = "0.18.0"

# Releases up to 0.5.0 gave their packages versions up to 1.1. The prefix lets pip see every later one as an upgrade.
PACKAGE = "2." + RELEASE
