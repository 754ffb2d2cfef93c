# Sourced: programs of conda-forge.

# install_programs COMMAND:PACKAGE...: installs the packages whose command is missing into .programs/, which follows all others in PATH.
# False when micromamba is needed and missing.
install_programs() {
  local folder=$PWD/.programs program= packages=()
  export PATH=$PATH:$folder/bin
  for program; do command -v "${program%%:*}" >/dev/null || packages+=("${program#*:}"); done
  [ ${#packages[@]} -gt 0 ] || return 0
  command -v micromamba >/dev/null || { echo "not installed: ${packages[*]} (micromamba would install them)" >&2; return 1; }
  if [ -d "$folder/conda-meta" ]; then
    micromamba install -q -y -p "$folder" -c conda-forge "${packages[@]}" >&2
  else
    micromamba create -q -y -p "$folder" -c conda-forge "${packages[@]}" >&2
  fi
}

# install_or_skip CHECK COMMAND:PACKAGE...: as above, for a check that can be left out. Without micromamba it says that the check is skipped
# and is false. The summary of ./test repeats that line. An installation that fails ends the script.
install_or_skip() {
  install_programs "${@:2}" && return
  ! command -v micromamba >/dev/null || exit 1
  echo "skipped: $1 needs programs that are missing, and micromamba is not there to install them"
  return 1
}
