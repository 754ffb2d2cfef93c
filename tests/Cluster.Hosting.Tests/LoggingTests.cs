using System.Buffers;
using System.Globalization;
using System.Text;
using Cluster.Hosting.Logging;
using Cluster.Testing.LocalIpfs;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Tests;

public sealed class LoggingTests
{
    [Theory]
    [InlineData("", "cluster", LogLevel.Information)]
    [InlineData("", "basichost", LogLevel.Error)]
    [InlineData("", "observations", LogLevel.Error)]
    [InlineData("", "pebble", LogLevel.Warning)]
    [InlineData("", "libp2p-raft", LogLevel.Critical)]
    [InlineData("debug", "cluster", LogLevel.Debug)]
    [InlineData("debug", "pebble", LogLevel.Warning)]
    [InlineData("debug", "basichost", LogLevel.Error)]
    [InlineData("info,cluster:debug", "cluster", LogLevel.Debug)]
    [InlineData("info,cluster:debug", "crdt", LogLevel.Information)]
    [InlineData("cluster:debug", "crdt", LogLevel.Information)]
    [InlineData("basichost:WARNING", "basichost", LogLevel.Warning)]
    [InlineData("critical", "cluster", LogLevel.Error)]
    [InlineData("cluster:debug,cluster:fatal", "cluster", LogLevel.Critical)]
    public void Levels_follow_the_flag(string flag, string facility, LogLevel expected) =>
        Assert.Equal(expected, LogLevels.Parse(flag, debug: false, null, _ => { }).GetLevel(facility));

    [Fact]
    public void Debug_raises_every_facility_but_those_of_the_web_framework()
    {
        var levels = LogLevels.Parse("error", debug: true, "fatal", _ => { });
        Assert.All(new[] { "cluster", "pebble", "anything" }, f => Assert.Equal(LogLevel.Debug, levels.GetLevel(f)));
        Assert.All(new[] { "aspnetcore", "grpc", "dotnet" }, f => Assert.Equal(LogLevel.Error, levels.GetLevel(f)));
    }

    [Fact]
    public void The_variable_reaches_libraries_but_not_the_cluster()
    {
        var levels = LogLevels.Parse("", debug: false, "warn,swarm2=debug,basichost=info", _ => { });
        Assert.Equal(LogLevel.Warning, levels.GetLevel("anything"));
        Assert.Equal(LogLevel.Information, levels.GetLevel("basichost"));
        Assert.Equal(LogLevel.Error, levels.GetLevel("swarm2"));
        Assert.Equal(LogLevel.Information, levels.GetLevel("cluster"));
    }

    [Fact]
    public void A_repeated_facility_is_reported_and_an_extra_colon_is_rejected()
    {
        var said = new List<string>();
        LogLevels.Parse("a:info,a:debug", debug: false, null, said.Add);
        Assert.Equal(["overwriting existing a log level"], said);
        Assert.Throws<FormatException>(() => LogLevels.Parse("a:b:c", debug: false, null, _ => { }));
    }

    [Fact]
    public void Log_lines_have_v1_1_6s_format()
    {
        var time = new DateTimeOffset(2024, 1, 2, 3, 4, 5, 67, TimeSpan.Zero);
        Assert.Equal(
            "2024-01-02T03:04:05.067Z\tINFO\tcluster\tReady\t** IPFS Cluster is READY **\n",
            Line(LogFormat.Plain, time, LogLevel.Information, "** IPFS Cluster is READY **"));
        Assert.Equal(
            "2024-01-02T03:04:05.067-0330\tWARN\tcluster\tReady\tm\t{\"error\":\"a <b> \\\"c\\\"\"}\n",
            Line(LogFormat.Plain, time.ToOffset(TimeSpan.Zero).Subtract(TimeSpan.Zero) is var t ? new DateTimeOffset(t.DateTime, new TimeSpan(-3, -30, 0)) : t, LogLevel.Warning, "m", ("error", "a <b> \"c\"")));
        Assert.Equal(
            "2024-01-02T03:04:05.067Z\t\u001b[31mERROR\u001b[0m\tcluster\tReady\tm\n",
            Line(LogFormat.Color, time, LogLevel.Error, "m"));
        Assert.Equal(
            "{\"level\":\"debug\",\"ts\":\"2024-01-02T03:04:05.067Z\",\"logger\":\"cluster\",\"caller\":\"Ready\",\"msg\":\"m\",\"k\":\"v\"}\n",
            Line(LogFormat.Json, time, LogLevel.Debug, "m", ("k", "v")));
    }

    [Fact]
    public void The_variables_choose_file_format_and_labels()
    {
        var path = Path.GetTempFileName();
        try
        {
            var variables = new Dictionary<string, string?> { ["GOLOG_FILE"] = path, ["GOLOG_LOG_FMT"] = "json", ["GOLOG_LOG_LABELS"] = "app=a,dc=b" };
            using (var output = LogOutput.FromEnvironment(name => variables.GetValueOrDefault(name), TimeProvider.System))
            using (var provider = new FacilityLoggerProvider(LogLevels.Default, output))
            {
                var logger = provider.CreateLogger("cluster");
                logger.Log(LogLevel.Information, new EventId(7, "Hello"), "hi", null, (s, _) => s);
                logger.Log(LogLevel.Debug, default, "not this", null, (s, _) => s);
                provider.CreateLogger("Grpc.AspNetCore.Server.X").Log(LogLevel.Warning, default, "nor this", null, (s, _) => s);
            }

            var line = Assert.Single(File.ReadAllLines(path));
            Assert.Contains("\"logger\":\"cluster\",\"msg\":\"hi\",\"app\":\"a\",\"dc\":\"b\"}", line, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public void A_call_that_is_cancelled_before_its_request_is_read_logs_no_error()
    {
        using var stream = new MemoryStream();
        using (var output = new LogOutput([stream], LogFormat.Plain, [], TimeProvider.System))
        using (var provider = new FacilityLoggerProvider(LogLevels.Default, output))
        {
            var logger = provider.CreateLogger("Grpc.AspNetCore.Server.ServerCallHandler");
            foreach (var error in (Exception[])[new IOException("reset"), new InvalidOperationException("bug")])
                logger.Log(LogLevel.Error, new(6, "ErrorExecutingServiceMethod"), "failed", error, static (text, _) => text);
        }

        Assert.Contains("bug", Assert.Single(Encoding.UTF8.GetString(stream.ToArray()).TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    [Fact]
    public void Levels_change_while_the_process_runs()
    {
        var levels = new LogLevelSwitch(LogLevels.Default);
        using var output = new LogOutput([], LogFormat.Plain, [], TimeProvider.System);
        using var provider = new FacilityLoggerProvider(levels, output);
        var (crdt, cluster) = (provider.CreateLogger("crdt"), provider.CreateLogger("cluster"));
        Assert.False(crdt.IsEnabled(LogLevel.Debug));
        levels.Change(LogLevels.ParseStrictly("warn,crdt:debug", null));
        Assert.True(crdt.IsEnabled(LogLevel.Debug));
        Assert.False(cluster.IsEnabled(LogLevel.Information));
        Assert.Throws<FormatException>(() => LogLevels.ParseStrictly("crdt:loud", null));
        Assert.Throws<FormatException>(() => LogLevels.ParseStrictly("", null));
    }

    [Theory]
    [InlineData(LogFormat.Plain, "\tcluster\tServer/ServiceHost.cs:{0}\tshutting down\n")]
    [InlineData(LogFormat.Json, "\"logger\":\"cluster\",\"caller\":\"Server/ServiceHost.cs:{0}\",\"msg\":\"shutting down\"}}\n")]
    public void A_line_names_the_place_of_its_message_in_the_source_code(LogFormat format, string end)
    {
        using var stream = new MemoryStream();
        using (var output = new LogOutput([stream], format, [], TimeProvider.System))
        using (var provider = new FacilityLoggerProvider(LogLevels.Default, output))
            ServiceHostLog.Stopping(provider.CreateLogger("cluster"), "shutting down");
        var source = File.ReadAllLines(Path.Combine(RepositoryPaths.Root, "libs/product/Cluster.Hosting/Server/ServiceHost.cs"));
        var line = Array.FindIndex(source, static text => text.Contains("void Stopping(", StringComparison.Ordinal)) + 1;
        Assert.EndsWith(string.Format(CultureInfo.InvariantCulture, end, line), Encoding.UTF8.GetString(stream.ToArray()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("got {0}", "a\n2026\tERROR\r\u001b[2J\u0085\u202eü", "got a\\n2026\\tERROR\\r\\u001b[2J\\u0085\\u202eü\n")]
    [InlineData("{0}", "access\n", "access\n\n")]
    [InlineData("listening on:\n{0}", "  a\n  b\u001b", "listening on:\n  a\n  b\\u001b\n")]
    public void Only_the_template_of_a_message_can_add_lines(string template, string value, string end)
    {
        using var stream = new MemoryStream();
        using (var output = new LogOutput([stream], LogFormat.Plain, [], TimeProvider.System))
        using (var provider = new FacilityLoggerProvider(LogLevels.Default, output))
            LoggerMessage.Define<string>(LogLevel.Error, default, template)(provider.CreateLogger("restapi"), value, null);
        Assert.EndsWith($"\t{end}", Encoding.UTF8.GetString(stream.ToArray()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_log_that_is_not_read_neither_blocks_nor_loses_lines_silently()
    {
        using var reader = new StalledStream();
        var written = 0;
        using (var output = new LogOutput([reader], LogFormat.Plain, [], TimeProvider.System, buffered: true))
        {
            var text = new string('x', 10_000);
            // Lines that were dropped before the writer stalls would get a notice of their own.
            output.Write(LogLevel.Information, "cluster", "Ready", text, []);
            await reader.Stalled.WaitAsync(TimeSpan.FromMinutes(1));
            for (written = 1; written < 1000; written++)
                output.Write(LogLevel.Information, "cluster", "Ready", text, []);
            reader.Resume();
            await reader.Notified.WaitAsync(TimeSpan.FromMinutes(1));
        }

        var lines = Encoding.UTF8.GetString(reader.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var kept = lines.Count(static line => line.EndsWith('x'));
        var notice = Assert.Single(lines, static line => !line.EndsWith('x'));
        Assert.InRange(kept, 400, 420);
        Assert.Contains($"{written - kept} lines were dropped", notice, StringComparison.Ordinal);
    }

    [Fact]
    public void Lines_are_written_before_the_output_is_closed()
    {
        using var stream = new MemoryStream();
        using (var output = new LogOutput([stream], LogFormat.Plain, [], TimeProvider.System, buffered: true))
        {
            for (var i = 0; i < 5000; i++)
                output.Write(LogLevel.Information, "cluster", "Ready", $"line {i}", []);
        }

        var lines = Encoding.UTF8.GetString(stream.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(Enumerable.Range(0, 5000).Select(i => $"line {i}"), lines.Select(line => line.Split('\t')[^1]));
    }

    /// <summary>A pipe whose reader pauses.</summary>
    private sealed class StalledStream : MemoryStream
    {
        private readonly ManualResetEventSlim _resumed = new();
        private readonly TaskCompletionSource _stalled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _notified = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Stalled => _stalled.Task;

        public Task Notified => _notified.Task;

        public void Resume() => _resumed.Set();

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            _stalled.TrySetResult();
            _resumed.Wait();
            base.Write(buffer);
            if (buffer.IndexOf("dropped"u8) >= 0)
                _notified.TrySetResult();
        }
    }

    private static string Line(LogFormat format, DateTimeOffset time, LogLevel level, string message, params (string, string)[] fields)
    {
        var buffer = new ArrayBufferWriter<byte>();
        LogLine.Write(buffer, format, time, level, "cluster", "Ready", message, [.. fields.Select(f => KeyValuePair.Create(f.Item1, f.Item2))]);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }
}
