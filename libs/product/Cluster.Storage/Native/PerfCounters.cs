namespace Cluster.Storage.Native;

/// <summary>
/// By default RocksDB counts each comparison and each step in variables of the calling thread. Nothing here reads them, and reaching them
/// from a shared library takes a function call each time.
/// </summary>
internal static class PerfCounters
{
    private const int Disabled = 1;

    [ThreadStatic]
    private static bool _isDisabled;

    /// <summary>Turns the counters off for the calling thread.</summary>
    internal static void Disable()
    {
        if (_isDisabled)
            return;
        RocksDb.rocksdb_set_perf_level(Disabled);
        _isDisabled = true;
    }
}
