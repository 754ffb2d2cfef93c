# shellcheck shell=bash
# Sourced: says twice a minute how far ./test is. The steps are listed in .test/steps, and each leaves a log and then a result there.

progress=

print_progress() {
  local step finished=0 total=0 running=() time
  printf -v time '%d:%02d' $((SECONDS / 60)) $((SECONDS % 60))
  [ -e .test/steps ] || { echo "test: $time, building"; return; }
  while read -r step; do
    total=$((total + 1))
    if [ -e ".test/$step.result" ]; then finished=$((finished + 1)); elif [ -e ".test/$step.log" ]; then running+=("$step"); fi
  done <.test/steps
  echo "test: $time, $finished of $total steps are done; running ${running[*]}"
}

start_progress() {
  # The loop waits for a pipe instead of sleeping, so that it ends with the script, and leaves no process behind.
  exec {progress}> >(while read -r -t 30 _; [ $? -gt 128 ]; do print_progress; done)
}

stop_progress() {
  [ -z "$progress" ] || echo >&"$progress"
  progress=
}
