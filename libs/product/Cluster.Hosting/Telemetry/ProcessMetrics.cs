using System.Diagnostics;
using System.Globalization;
using System.Text;
using Cluster.Hosting.Lifetime;

namespace Cluster.Hosting.Telemetry;

/// <summary>The usual figures of a process (<c>process_*</c>) and of the runtime (<c>dotnet_*</c>), each labelled with the service.</summary>
internal static class ProcessMetrics
{
    /// <summary>Value of a limit that is not set, as v1.1.6 prints it.</summary>
    private const double Unlimited = ulong.MaxValue;

    public static void Print(StringBuilder output, ServiceName service)
    {
        var label = PrometheusText.Labels([KeyValuePair.Create("service", service.Name)]);

        void Write(string name, string type, string help, double value)
        {
            PrometheusText.WriteHeader(output, name, type, help);
            PrometheusText.WriteSample(output, name, label, value);
        }

        var collected = GC.GetGCMemoryInfo();
        Write("dotnet_collection_count", "counter", "Number of garbage collections.", GC.CollectionCount(0));
        Write("dotnet_gc_pause_seconds_total", "counter", "Time that garbage collections paused the process.", GC.GetTotalPauseDuration().TotalSeconds);
        Write("dotnet_heap_allocated_bytes_total", "counter", "Bytes allocated on the managed heap.", GC.GetTotalAllocatedBytes());
        Write("dotnet_heap_bytes", "gauge", "Bytes in use on the managed heap.", GC.GetTotalMemory(false));
        Write("dotnet_heap_committed_bytes", "gauge", "Bytes committed for the managed heap.", collected.TotalCommittedBytes);
        Write("dotnet_threadpool_threads", "gauge", "Threads of the thread pool.", ThreadPool.ThreadCount);
        Write("dotnet_threadpool_queue_length", "gauge", "Work items waiting for the thread pool.", ThreadPool.PendingWorkItemCount);

        using var process = Process.GetCurrentProcess();
        GoMetrics.Print(output, label, process, collected);
        var (received, sent) = ReadNetworkBytes();
        Write("process_cpu_seconds_total", "counter", "Total user and system CPU time spent in seconds.", process.TotalProcessorTime.TotalSeconds);
        Write("process_resident_memory_bytes", "gauge", "Resident memory size in bytes.", process.WorkingSet64);
        Write("process_virtual_memory_bytes", "gauge", "Virtual memory size in bytes.", process.VirtualMemorySize64);
        Write("process_virtual_memory_max_bytes", "gauge", "Maximum amount of virtual memory available in bytes.", ProcessLimits.AddressSpace ?? Unlimited);
        Write("process_start_time_seconds", "gauge", "Start time of the process since unix epoch in seconds.", new DateTimeOffset(process.StartTime).ToUnixTimeMilliseconds() / 1000.0);
        Write("process_open_fds", "gauge", "Number of open file descriptors.", CountOpenFiles());
        Write("process_max_fds", "gauge", "Maximum number of open file descriptors.", ProcessLimits.OpenFiles);
        Write("process_threads", "gauge", "Threads of the process.", process.Threads.Count);
        Write("process_network_receive_bytes_total", "counter", "Number of bytes received over the network in the network namespace of the process.", received);
        Write("process_network_transmit_bytes_total", "counter", "Number of bytes sent over the network in the network namespace of the process.", sent);
    }

    private static double CountOpenFiles()
    {
        try
        {
            return Directory.EnumerateFileSystemEntries("/proc/self/fd").Count();
        }
        catch (IOException)
        {
            return double.NaN;
        }
    }

    /// <summary>The file has pairs of lines: names, then values. Linux counts per network namespace, not per process.</summary>
    private static (double Received, double Sent) ReadNetworkBytes()
    {
        try
        {
            var lines = File.ReadAllLines("/proc/self/net/netstat");
            for (var i = 0; i + 1 < lines.Length; i += 2)
            {
                if (!lines[i].StartsWith("IpExt:", StringComparison.Ordinal))
                    continue;
                var values = lines[i].Split(' ').Zip(lines[i + 1].Split(' ')).ToDictionary(static pair => pair.First, static pair => pair.Second);
                return (double.Parse(values["InOctets"], CultureInfo.InvariantCulture), double.Parse(values["OutOctets"], CultureInfo.InvariantCulture));
            }
        }
        catch (Exception error) when (error is IOException or FormatException or KeyNotFoundException)
        {
            // Not Linux.
        }

        return (double.NaN, double.NaN);
    }
}
