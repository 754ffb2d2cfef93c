#!/bin/sh
# Gives the Kubo of a container the settings that "daemon --with-ipfs" gives its own. It runs before each start of Kubo. The Compose files
# use it too; it lies here because Kustomize reads no file outside its directory.
#   IPFS_STORAGE_MAX     Datastore.StorageMax. If it is not set, Kubo's default of 10GB is replaced by a share of the disk.
#   IPFS_DISK_SHARES     the number of IPFS daemons on that disk; 1 by default
#   IPFS_MEMBER_NETWORK  the network of the other members, such as 10.244.0.0/16; by default the subnet of the container
#   IPFS_NETWORK_FILE    a file with the network of a new repository: a swarm key of 64 hexadecimal digits, or the word "public"
set -eu
: "${IPFS_PATH:?}"

# Settings cannot be changed in a repository of an older Kubo.
read -r version <"$IPFS_PATH/version"
[ "$version" -ge "$(ipfs version --repo)" ] || ipfs repo migrate

# Only the first start chooses the network. Until it has, Kubo must not run.
enter_network() {
  key=
  [ ! -e "$IPFS_NETWORK_FILE" ] || read -r key <"$IPFS_NETWORK_FILE" || true
  case ${#key}:$key in
    6:public) return ;;
    64:*[!0-9a-fA-F]*) ;;
    64:*)
      (umask 077; printf '/key/swarm/psk/1.0.0/\n/base16/\n%s\n' "$key" >"$IPFS_PATH/swarm.key")
      # Nothing may name a public node, and only plain TCP works with a swarm key.
      for setting in 'AutoConf.Enabled false' 'AutoTLS.Enabled false' 'Bootstrap []' 'DNS.Resolvers {}' 'Ipns.DelegatedPublishers []' \
        'Routing.DelegatedRouters []' 'Routing.Type "dht"' 'Internal.Bitswap.BroadcastControl.Enable false' \
        'Swarm.Transports.Network.Websocket false' 'Addresses.Swarm ["/ip4/0.0.0.0/tcp/4001","/ip6/::/tcp/4001"]'; do
        ipfs config --json "${setting% *}" "${setting#* }"
      done
      return ;;
  esac
  echo "$IPFS_NETWORK_FILE must name the IPFS network: 64 hexadecimal digits for a private one, or the word public" >&2
  exit 1
}

# The filters of Kubo's server profile, one a line. Those in effect are made from this file at each start, as the network may change.
filters=$IPFS_PATH/address-filters
if [ ! -e "$filters" ]; then
  [ -z "${IPFS_NETWORK_FILE-}" ] || enter_network
  # A block must be on the disk before Kubo acknowledges it.
  spec=$(ipfs config Datastore.Spec) unsynced='"sync": false'
  case $spec in
    *"$unsynced"*) ipfs config --json Datastore.Spec "${spec%%"$unsynced"*}\"sync\": true${spec#*"$unsynced"}" ;;
  esac
  list=$(ipfs config Swarm.AddrFilters)
  echo "$list" | while IFS='"' read -r _ filter _; do [ -z "$filter" ] || echo "$filter"; done >"$filters"
fi

# The settings of every deployment. The programs embed this file, and "daemon --with-ipfs" applies the same list. The first word says when:
# "always", "unset" if the operator has given no value, or "gateway" if the peer has a content gateway, as it does in these containers.
while read -r when key value _; do
  [ "$when" != unset ] || [ "$(ipfs config "$key" </dev/null 2>/dev/null || echo null)" = null ] || continue
  ipfs config --json "$key" "$value" </dev/null
done <<'SETTINGS'
always  Datastore.HashOnRead true     A damaged block must never be served as if it were good.
unset   Import.BatchMaxSize  4194304  With the default, each running upload takes 40 MB more memory and is no faster.
gateway Gateway.NoFetch      true     Readers of the content gateway must cause no fetch.
SETTINGS

if [ -n "${IPFS_STORAGE_MAX-}" ]; then
  ipfs config Datastore.StorageMax "$IPFS_STORAGE_MAX"
elif [ "$(ipfs config Datastore.StorageMax)" = 10GB ]; then
  # A fifth of the free space stays for the pinset, the logs and the file system.
  free=$(df -Pk "$IPFS_PATH" | { read -r _; read -r _ _ _ kibibytes _; echo "$kibibytes"; })
  used=$(ipfs repo stat --size-only | { read -r _ bytes; echo "$bytes"; })
  ipfs config Datastore.StorageMax "$(((used + free * 1024 * 4 / 5 / ${IPFS_DISK_SHARES:-1}) / 1000000 + 1))MB"
fi

[ -s "$filters" ] || exit 0

# number ADDRESS: prints an IPv4 address as a number.
number() { echo "$1" | { IFS=. read -r a b c d; echo $((a << 24 | b << 16 | c << 8 | d)); }; }

# Prints the first route without a gateway as ADDRESS/BITS. The kernel shows its numbers with the lowest byte first.
subnet() {
  while read -r _ target gateway _ _ _ _ mask _; do
    [ "$gateway" = 00000000 ] || continue
    target=$((0x$target)) mask=$((0x$mask)) length=0
    while [ $mask != 0 ]; do length=$((length + (mask & 1))) mask=$((mask >> 1)); done
    [ $length != 0 ] || continue
    echo "$((target & 255)).$((target >> 8 & 255)).$((target >> 16 & 255)).$((target >> 24))/$length"
    return
  done </proc/net/route
}

# without FILTER NETWORK: prints filters for all of FILTER but NETWORK. These are the other halves on the way from the one to the other.
without() {
  case "$1 $2" in
    '/ip6/fc00::/ipcidr/7 f'[cd]*:*) return ;;
    /ip4/*' '*.*/*) ;;
    *) echo "$1"; return ;;
  esac
  range=${1#/ip4/}
  first=$(number "${range%%/*}") bits=${1##*/} member=$(number "${2%/*}") member_bits=${2#*/}
  common=$((bits < member_bits ? bits : member_bits))
  [ $(((first ^ member) >> (32 - common))) = 0 ] || { echo "$1"; return; }
  while [ "$bits" -lt "$member_bits" ]; do
    bits=$((bits + 1))
    half=$(((member >> (32 - bits) ^ 1) << (32 - bits)))
    echo "/ip4/$((half >> 24)).$((half >> 16 & 255)).$((half >> 8 & 255)).$((half & 255))/ipcidr/$bits"
  done
}

# The profile keeps Kubo from dialing private addresses, which hosting providers report as a port scan. But the members have such addresses.
network=${IPFS_MEMBER_NETWORK:-$(subnet)} json=
while read -r filter; do
  for part in $(without "$filter" "$network"); do json="${json:+$json,}\"$part\""; done
done <"$filters"
ipfs config --json Swarm.AddrFilters "[$json]"
ipfs config --json Addresses.NoAnnounce "[$json]"
