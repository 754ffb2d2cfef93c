using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;

namespace Cluster.Hosting.Telemetry;

/// <summary>
/// The metrics of v1.1.6's runtime (<c>go_*</c>), for dashboards made for it. Each has the value of .NET that comes closest; what .NET does not have is 0.
/// </summary>
internal static class GoMetrics
{
    public static void Print(StringBuilder output, string label, Process process, GCMemoryInfo collected)
    {
        void Write(string name, string type, string help, double value)
        {
            PrometheusText.WriteHeader(output, "go_" + name, type, help);
            PrometheusText.WriteSample(output, "go_" + name, label, value);
        }

        var used = GC.GetTotalMemory(false);
        var committed = collected.TotalCommittedBytes;
        PrometheusText.WriteHeader(output, "go_gc_duration_seconds", "summary", "Pauses for garbage collections.");
        PrometheusText.WriteSample(output, "go_gc_duration_seconds_sum", label, GC.GetTotalPauseDuration().TotalSeconds);
        PrometheusText.WriteSample(output, "go_gc_duration_seconds_count", label, GC.CollectionCount(0));
        PrometheusText.WriteHeader(output, "go_info", "gauge", "The runtime.");
        PrometheusText.WriteSample(output, "go_info", $"{label},version=\"{RuntimeInformation.FrameworkDescription}\"", 1);
        Write("gc_gogc_percent", "gauge", "Always 0: .NET has no such setting.", 0);
        Write("gc_gomemlimit_bytes", "gauge", "Memory that the garbage collector may use.", collected.TotalAvailableMemoryBytes);
        Write("goroutines", "gauge", "Threads of the thread pool and work items that wait for one.", ThreadPool.ThreadCount + ThreadPool.PendingWorkItemCount);
        Write("threads", "gauge", "Threads of the process.", process.Threads.Count);
        Write("sched_gomaxprocs_threads", "gauge", "Processors that the process may use.", Environment.ProcessorCount);
        Write("memstats_alloc_bytes", "gauge", "Bytes in use on the managed heap.", used);
        Write("memstats_alloc_bytes_total", "counter", "Bytes allocated on the managed heap.", GC.GetTotalAllocatedBytes());
        Write("memstats_heap_alloc_bytes", "gauge", "Bytes in use on the managed heap.", used);
        Write("memstats_heap_inuse_bytes", "gauge", "Size of the managed heap after the last garbage collection.", collected.HeapSizeBytes);
        Write("memstats_heap_idle_bytes", "gauge", "Bytes of the managed heap that are committed and not in use.", Math.Max(0, committed - used));
        Write("memstats_heap_sys_bytes", "gauge", "Bytes committed for the managed heap.", committed);
        Write("memstats_last_gc_time_seconds", "gauge", "Time of the last garbage collection since unix epoch.", CollectionClock.LastCollection);
        Write("memstats_sys_bytes", "gauge", "Resident memory of the process.", process.WorkingSet64);
        Write("memstats_other_sys_bytes", "gauge", "Resident memory outside of the managed heap.", Math.Max(0, process.WorkingSet64 - committed));
        foreach (var (name, type) in absent)
            Write("memstats_" + name, type, "Always 0: .NET does not count this.", 0);
    }

    private static readonly (string Name, string Type)[] absent =
    [
        ("buck_hash_sys_bytes", "gauge"), ("frees_total", "counter"), ("gc_sys_bytes", "gauge"), ("heap_objects", "gauge"), ("heap_released_bytes", "gauge"),
        ("mallocs_total", "counter"), ("mcache_inuse_bytes", "gauge"), ("mcache_sys_bytes", "gauge"), ("mspan_inuse_bytes", "gauge"),
        ("mspan_sys_bytes", "gauge"), ("next_gc_bytes", "gauge"), ("stack_inuse_bytes", "gauge"), ("stack_sys_bytes", "gauge"),
    ];

    /// <summary>Notes the time of each garbage collection: an unreachable object is finalized after the next one, and creates its successor.</summary>
    private sealed class CollectionClock
    {
        private static long lastCollection = Start();

        private CollectionClock()
        {
        }

        ~CollectionClock()
        {
            Volatile.Write(ref lastCollection, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
            if (!Environment.HasShutdownStarted)
                _ = new CollectionClock();
        }

        /// <summary>Seconds since the Unix epoch.</summary>
        public static double LastCollection => Volatile.Read(ref lastCollection) / 1000.0;

        private static long Start()
        {
            _ = new CollectionClock();
            return DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        }
    }
}
