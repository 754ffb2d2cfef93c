# shellcheck shell=bash
# Sourced: tells whether the programs in out/ were built from the present sources.

# ./build keeps the checksum outside out/, because that folder is packed as it is.
built_sources=app/bin/sources
source_paths=(app cli console docs/share docs/operate/backup.md libs protos services deploy/kubernetes/kubo-settings.sh build Directory.*)

sum_sources() {
  find "${source_paths[@]}" \
    \( -name bin -o -name obj -o -name node_modules -o -path console/dist -o -name schema.ts -o -name '.*' \) -prune \
    -o -type f -exec sha256sum {} + | LC_ALL=C sort | sha256sum
}

is_built() { [[ -e out/ipfs-cluster-service && -e $built_sources && $(<$built_sources) == "$(sum_sources)" ]]; }
