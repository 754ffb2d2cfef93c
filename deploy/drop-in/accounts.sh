# shellcheck shell=sh
# Writes the accounts of the base image to /accounts, with ipfs as user 1000 and users as group 100. It runs in a shell without tools.
set -eu

# put FILE NAME ID REST: the new line takes the place of any line with its name or its ID.
put() {
  while IFS=: read -r name password id rest || [ -n "$name" ]; do
    [ "$name" = "$2" ] || [ "$id" = "$3" ] || printf '%s\n' "$name:$password:$id:$rest"
  done <"/base/$1" >"/accounts/$1"
  printf '%s\n' "$2:x:$3:$4" >>"/accounts/$1"
}

put passwd ipfs 1000 '100:IPFS Cluster:/data/ipfs-cluster:/bin/sh'
put group users 100 ipfs
