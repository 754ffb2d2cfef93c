# shellcheck shell=bash
# Sourced: statistics over a list of figures.

# summarize "FIGURE...": prints the median, the minimum and the maximum
summarize() {
  xargs -n 1 <<<"$1" | sort -g | awk '{ v[NR] = $1 } END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2, v[1], v[NR] }'
}

median() { summarize "$1" | cut -d ' ' -f 1; }
