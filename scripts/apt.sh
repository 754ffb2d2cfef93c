# shellcheck shell=bash
# Sourced: packages of Debian for the tests and linters.

# install_packages PACKAGE...: installs the missing ones, if this user is root. Otherwise it names them.
install_packages() {
  local package missing=()
  for package; do
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  if [ "$(id -u)" = 0 ]; then
    apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "$@"
  else
    echo "not installed: ${missing[*]} (root would install them)" >&2
  fi
}
