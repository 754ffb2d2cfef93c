#!/bin/sh
# Prepares the volume, drops the rights of root, and runs ipfs-cluster-service with the arguments of the container.
set -eu
[ -z "${DOCKER_DEBUG-}" ] || set -x
export IPFS_CLUSTER_PATH="${IPFS_CLUSTER_PATH:-/data/ipfs-cluster}"

# A script that ran as root may have left its private files in a folder that belongs to the user. A file that is only readable may be a
# mounted configuration, which should keep its owner.
is_usable() {
  # shellcheck disable=SC2016 # the inner shell expands them
  su-exec ipfs sh -c '[ -w "$0" ] || exit 1; for entry in "$0"/*; do [ -r "$entry" ] || [ ! -e "$entry" ] || exit 1; done' "$1"
}

# A command that ran as root, such as "state export", leaves databases that the user can read but not write.
take_stores() (
  cd "$1" || exit
  for store in consensus* tracker raft* uploads healing run; do
    [ ! -d "$store" ] || [ -z "$(find "$store" -user 0 | head -n 1)" ] || chown -Rh ipfs "$store" || exit
  done
)

if [ "$(id -u)" = 0 ]; then
  echo "Changing user to ipfs"
  mkdir -p "$IPFS_CLUSTER_PATH"
  # A read-only mount inside the folder makes chown fail, and does no harm.
  if ! { is_usable "$IPFS_CLUSTER_PATH" || chown -Rh ipfs "$IPFS_CLUSTER_PATH/" || is_usable "$IPFS_CLUSTER_PATH"; }; then
    echo "error: could not give $IPFS_CLUSTER_PATH to the user ipfs. Mount it writable, or start the container as its owner" >&2
    exit 1
  fi
  # Some shared folders show every file as that of root, and let everyone write.
  take_stores "$IPFS_CLUSTER_PATH" || echo "warning: some files in $IPFS_CLUSTER_PATH still belong to root" >&2
  exec su-exec ipfs "$0" "$@"
fi

ipfs-cluster-service --version
if [ -e "$IPFS_CLUSTER_PATH/service.json" ]; then
  echo "Found IPFS cluster configuration at $IPFS_CLUSTER_PATH"
else
  case " $* " in
    *" --init "*) ;;
    *)
      echo "Initializing default configuration..."
      ipfs-cluster-service init --consensus "${IPFS_CLUSTER_CONSENSUS:-crdt}"
      ;;
  esac
fi

# Deployments pass "daemon --bootstrap ADDRESS" as one argument, because the image of v1.1.6 splits its arguments at spaces.
set -f
# shellcheck disable=SC2068
exec ipfs-cluster-service $@
