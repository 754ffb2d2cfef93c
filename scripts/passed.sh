# shellcheck shell=bash
# Sourced: remembers with which inputs a test project has passed, so that "./test quick" runs only the projects that a change can affect.

# Prints a checksum of the files that any test may read at run time, such as recordings, scripts and pages of the manual.
sum_shared_inputs() {
  git ls-files -z --cached --others --exclude-standard -- . ':!*.cs' | LC_ALL=C sort -z |
    while read -r -d '' file; do [ ! -f "$file" ] || printf '%s\0' "$file"; done | xargs -0 cksum | sha256sum
}

# sum_inputs PROJECT SHARED_SUM: the built assemblies stand for all C# sources that the project can run.
sum_inputs() { { echo "$2 ${GOLDEN-}" && cksum "tests/$1"/bin/Release/*/*.dll; } | sha256sum; }

# has_passed PROJECT SUM
has_passed() {
  # These tests read the C# sources of the whole repository.
  [ "$1" != Cluster.Repository.Tests ] && [[ -e tests/$1/obj/passed && $(<"tests/$1/obj/passed") == "$2" ]]
}

# record_result PROJECT SUM: a run with a skipped test does not count, because the missing program may be installed by the next one.
record_result() {
  rm -f "tests/$1/obj/passed"
  if grep -qs '^0 ' ".test/$1.result" && grep -qs 'ResultSummary outcome="Completed"' ".test/$1.trx" &&
    ! grep -q 'outcome="NotExecuted"' ".test/$1.trx"; then
    echo "$2" >"tests/$1/obj/passed"
  fi
}
