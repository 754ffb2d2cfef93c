# shellcheck shell=bash disable=SC2034 # the scripts that source this file use its variables
# Sourced in the root of the repository: what the scripts that pack programs need to know about them and their processor.

die() { echo "${0##*/}: $*" >&2; exit 1; }

# architecture_of FILE: prints amd64 or arm64 for a program or library of Linux, and nothing for any other file.
architecture_of() {
  case $(od -An -v -N20 -tx1 "$1" | tr -d ' \n') in
    7f454c46*3e00) echo amd64 ;;
    7f454c46*b700) echo arm64 ;;
  esac
}

host_architecture=$(architecture_of "$BASH")

# use_architecture amd64|arm64: sets the names that the tools have for it.
use_architecture() {
  architecture=$1
  case $1 in
    amd64) processor=x86_64 runtime=linux-x64 conda_platform=linux-64 loader=/lib64/ld-linux-x86-64.so.2 ;;
    arm64) processor=aarch64 runtime=linux-arm64 conda_platform=linux-aarch64 loader=/lib/ld-linux-aarch64.so.1 ;;
    *) die "the architecture must be amd64 or arm64, not \"$1\"" ;;
  esac
}

# Sets $system, the prefix of the system's files for the architecture, and $emulator, the words that run one of its programs here.
use_system() {
  system='' emulator=()
  [ "$architecture" != "$host_architecture" ] || return 0
  command -v "qemu-$processor" >/dev/null || die "programs for $architecture need qemu-$processor here: apt-get install qemu-user"
  system=$(deploy/system-root "$architecture")
  emulator=("qemu-$processor" -L "$system")
}

# use_programs FOLDER: sets $programs to a folder that ./build wrote, and all of the above for its processor.
use_programs() {
  programs=$1
  [ -f "$programs/ipfs-cluster" ] || die "$programs holds no programs: ./build writes them"
  use_architecture "$(architecture_of "$programs/ipfs-cluster")"
  local library
  for library in "$programs"/*.so; do
    [ "$(architecture_of "$library")" = "$architecture" ] || die "$library is not for $architecture, as the programs beside it are"
  done
  use_system
}

# run_program NAME ARGUMENT...
run_program() { "${emulator[@]}" "$programs/ipfs-cluster" "$@"; }

release_number() { run_program ipfs-cluster-service version --release | cut -d ' ' -f 2; }

# kubo_version PROGRAM: prints a number such as 0.43.1, and nothing if the program is no Kubo.
kubo_version() { "${emulator[@]}" "$1" version | sed -n 's/^ipfs version //p'; }

# go_modules PROGRAM: prints the path and version of each module that Go has compiled in. A line "=>" replaces the module before it.
go_modules() {
  { LC_ALL=C grep -aP '^(dep|=>)\t\S+\tv' "$1" || [ $? = 1 ]; } |
    awk '$1 == "dep" && last { print last } { last = $2 " " $3 } END { if (last) print last }' | sort -u
}

# list_libraries FILE...: prints the libraries that the files load, without the prefix $system.
list_libraries() {
  local file
  for file; do "${emulator[@]}" "$system$loader" --list "$file"; done | sed -nE 's|.*=> (/.+) \(0x.*|\1|p' | sort -u |
    while read -r file; do echo "${file#"$system"}"; done
}

# needed_version PREFIX FILE...: prints the highest version of symbols, such as those of GLIBC, that the files import.
needed_version() {
  local file
  for file in "${@:2}"; do
    # Some builds of Kubo have headers about which readelf warns.
    [ -z "$(architecture_of "$file")" ] || readelf -VW "$file" 2>/dev/null
  done | sed -nE "s/.*Name: $1_([0-9.]+) +Flags.*/\1/p" | sort -V | tail -1
}

# is_below VERSION OTHER: a prerelease such as 0.43.0-rc1 is below its release.
is_below() { ! printf '%s\n' "$2" "${1/-/\~}" | sort -CV; }

# The table that "ipfs-cluster-service doctor" uses too.
kubo_faults=libs/general/KuboRpc/Versions/faults.txt

advised_kubo() { grep -v '^#' $kubo_faults | cut -d '|' -f 3 | sort -V | tail -1; }

# copy_programs TARGET [KUBO]: without what debuggers need, and without earlier packages.
copy_programs() {
  install -d "$1"
  find "$programs" -maxdepth 1 ! -type d ! -name '*.dbg' -exec cp -a -t "$1" {} +
  [ -z "${2-}" ] || install "$2" "$1/ipfs"
  chmod -R u=rwX,go=rX "$1"
  chmod a-x "$1"/*.so
}
