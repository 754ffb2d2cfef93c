# shellcheck shell=bash
# Sourced: new peers beside IPFS daemons, on ports from 27100 and 27000 on, and the load program for the first of them.
[ -n "${without_load-}${NO_BUILD-}" ] || dotnet build bench/Cluster.LoadTest -c Release -v quiet -nologo >/dev/null
folder='' cluster=''

# start_peers COUNT: in a new folder, unless the caller has prepared one
start_peers() {
  folder=${folder:-$(mktemp -d)}
  RUN_FOLDER=$folder bench/support/run "$1" 27100 27000 >"$folder/run.log" 2>&1 &
  cluster=$!
  until grep -qs '^Ctrl-C' "$folder/run.log"; do
    kill -0 "$cluster" || { cat "$folder/run.log" >&2; exit 1; }
    sleep 0.5
  done
}

stop_peers() {
  [ -z "$cluster" ] || { kill -TERM "$cluster" 2>/dev/null && wait "$cluster" 2>/dev/null; } || true
  [ -z "$folder" ] || rm -rf "$folder"
  folder='' cluster=''
}
trap stop_peers EXIT

load() {
  local api=${IPFS_API-127.0.0.1:27000}
  bench/Cluster.LoadTest/bin/Release/net11.0/cluster-load "$@" --url http://127.0.0.1:27100 --ipfs "http://${api%%,*}"
}
