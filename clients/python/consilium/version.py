"""The release of hospital-node that this library belongs to. A test keeps it equal to that of node/version.go."""

RELEASE = "0.20.0"

# Installed packages may have versions up to 1.1. The prefix lets pip see this one as an upgrade.
PACKAGE = "2." + RELEASE
