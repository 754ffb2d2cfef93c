# Sourced: the IPFS daemons that ./run has started.

# ipfs_daemons FOLDER: their process ids; FOLDER is that of RUN_FOLDER.
ipfs_daemons() {
  local pid
  for pid in $(pgrep -x 'ipfs|node'); do
    if tr '\0' '\n' 2>/dev/null <"/proc/$pid/environ" | grep -qxF "RUN_FOLDER=$1"; then echo "$pid"; fi
  done
}
