# Sourced: programs of conda-forge.

# install_programs COMMAND:PACKAGE...: installs the packages whose command is missing into .programs/, which follows all others in PATH.
# False when micromamba is needed and is missing or fails.
install_programs() {
  local folder=$PWD/.programs program= log= packages=()
  export PATH=$PATH:$folder/bin
  for program; do command -v "${program%%:*}" >/dev/null || packages+=("${program#*:}"); done
  [ ${#packages[@]} -gt 0 ] || return 0
  command -v micromamba >/dev/null || { echo "not installed: ${packages[*]} (micromamba would install them)" >&2; return 1; }
  # The scripts of deploy/ keep their downloads here too, and micromamba refuses an existing folder that lacks conda-meta.
  mkdir -p "$folder/conda-meta"
  # With -q, micromamba would not print its errors either.
  log=$(micromamba install -y -p "$folder" -c conda-forge "${packages[@]}" 2>&1) && return
  printf '%s\n' "$log" "could not install from conda-forge: ${packages[*]}" >&2
  return 1
}

# install_or_skip CHECK COMMAND:PACKAGE...: as above, for a check that can be left out. Without micromamba it says that the check is skipped
# and is false. The summary of ./test repeats that line. An installation that fails ends the script.
install_or_skip() {
  install_programs "${@:2}" && return
  ! command -v micromamba >/dev/null || exit 1
  echo "skipped: $1 needs programs that are missing, and micromamba is not there to install them"
  return 1
}
