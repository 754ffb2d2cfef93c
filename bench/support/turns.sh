# shellcheck shell=bash
# Sourced: a table whose rows are measured for two builds in turns.
source bench/support/figures.sh
titles=() commands=() baseline_kind=''

# row TITLE COMMAND...: adds a row. The command prints one figure, and finds its build and its round in variables of these names.
row() { titles+=("$1") commands+=("${*:2}"); }

# These add a first row, to which the others are related. A foreign one measures another program, so it is never marked as worse.
baseline() { row "$@" && baseline_kind=own; }
foreign_baseline() { row "$@" && baseline_kind=foreign; }

# divide "FIGURE..." "FIGURE...": prints the median, the minimum and the maximum of the ratios of their pairs
divide() { summarize "$(awk '{ for (i = 1; i <= NF / 2; i++) print $i / $(i + NF / 2) }' <<<"$1 $2")"; }

# take_turns TITLE BETTER ROUNDS: measures and prints the rows. BETTER is "lower" for a cost, and "higher" for a rate.
take_turns() {
  local round build index command figure before=() after=()
  for ((round = 0; round < ${ROUNDS:-$3}; round++)); do
    for index in "${!titles[@]}"; do
      read -ra command <<<"${commands[index]}"
      for build in $((round % 2)) $((1 - round % 2)); do
        figure=$("${command[@]}")
        [[ $figure =~ ^[0-9.e+]+$ ]] || { echo "the row \"${titles[index]}\" has printed no figure, but \"$figure\"" >&2; exit 1; }
        if [ "$build" = 0 ]; then before[index]+="$figure "; else after[index]+="$figure "; fi
      done
    done
  done
  printf '%-40s %9s %9s   %-22s%s\n' "$1" before after "after / before" "${baseline_kind:+to ${titles[0]}: before, after}"
  for index in "${!titles[@]}"; do print_row "$2"; done
  titles=() commands=() baseline_kind=''
}

print_row() {
  local old=${before[index]} new=${after[index]} better=$1 relative=''
  [[ $index != 0 || $baseline_kind != foreign ]] || better=neither
  [[ $index = 0 || -z $baseline_kind ]] || relative="$(divide "$old" "${before[0]}") $(divide "$new" "${after[0]}")"
  echo "$(median "$old") $(median "$new") $(divide "$new" "$old") $relative" | awk -v title="${titles[index]}" -v better="$better" '{
    format = $1 < 100 ? "%9.2f" : "%9.0f"
    printf "  %-38s " format " " format "   %.2f (%.2f to %.2f)", title, $1, $2, $3, $4, $5
    if (NF > 5) printf "   %.2f, %.2f", $6, $9
    is_worse = (better == "lower" && $3 > 1.05) || (better == "higher" && $3 < 0.95)
    print is_worse ? "   WORSE" : ""
  }'
}
