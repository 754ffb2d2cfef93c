# shellcheck shell=bash
# Sourced: packages of Debian for the tests and linters.

# install_packages PACKAGE...: installs the missing ones, if this user is root.
install_packages() {
  local installed
  installed=$(dpkg-query -W -f '${db:Status-Status}\n' "$@" 2>/dev/null | grep -cx installed || true)
  if [ "$(id -u)" = 0 ] && [ "$installed" -lt $# ]; then
    apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "$@"
  fi
}
