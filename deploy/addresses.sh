# shellcheck shell=bash disable=SC2034 # the scripts that source this file use its variables
# Sourced: the public addresses of the project, which has none yet. Whoever publishes releases enters them here.

# The page from which people download releases. It becomes the home page of the Debian package and is named in the bill of materials.
DOWNLOAD_URL=

# The mail address for private reports of vulnerabilities. It becomes the maintainer's address of the Debian package.
REPORT_ADDRESS=
