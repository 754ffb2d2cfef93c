# Settings for the dotnet commands of ./build and ./test, which source this file.
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_SKIP_WORKLOAD_INTEGRITY_CHECK=1
# Compilers, linters and tests run too shortly for most of the runtime's second compilation to pay. The threshold is hexadecimal.
export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=800 DOTNET_EnableWriteXorExecute=0
# On few cores, threads that spin for work or for each other take the time from those that they wait for.
[ "$(nproc)" -gt 4 ] || export DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
# The native build reports what these analyzers would. All scripts use the same settings, because a change compiles every project again.
export EnableAotAnalyzer=false EnableTrimAnalyzer=false EnableSingleFileAnalyzer=false
# MSBuild's processes and the compiler's server would stay for minutes after the script, with hundreds of megabytes. The server gets a name of its own, by
# which the script ends it: other builds of the user keep theirs. Killed, it would leave files in /tmp.
export MSBUILDDISABLENODEREUSE=1 SharedCompilationId=cluster-micro-$$
stop_compiler() {
  local process command
  for process in $(grep -ls -- "[p]ipename:$SharedCompilationId" /proc/[0-9]*/cmdline); do
    mapfile -d '' command <"$process" 2>/dev/null || continue
    "${command[@]}" -shutdown >/dev/null || true
  done
}
trap stop_compiler EXIT
