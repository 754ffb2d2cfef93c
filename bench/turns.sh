# shellcheck shell=bash
# Sourced: compares builds 0 and 1. The caller's function "measure BUILD" appends figures to results[<work><build>].
declare -A results

rate() { awk '$(NF - 1) > 0 { print > "/dev/stderr"; exit 1 } { printf "%d ", $4 }'; }

# Prints the median, the minimum and the maximum.
summarize() {
  xargs -n 1 <<<"$1" | sort -g | awk '{ v[NR] = $1 } END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2, v[1], v[NR] }'
}

report() {
  echo "$(summarize "${results[${1}0]}") $(summarize "${results[${1}1]}")" |
    awk -v work="$2" '{ printf "%-24s before %s (%s to %s)   after %s (%s to %s)   %.2f times\n", work, $1, $2, $3, $4, $5, $6, $4 / $1 }'
}

# take_turns COUNT: each build is first in every other turn
take_turns() {
  local turn
  for ((turn = 0; turn < $1; turn++)); do
    measure $((turn % 2))
    measure $((1 - turn % 2))
  done
}
