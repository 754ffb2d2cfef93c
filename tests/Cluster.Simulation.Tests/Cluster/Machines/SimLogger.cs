using Cluster.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// The log of a peer. The product logs an error with its exception only if that is a bug, so such an entry fails the run.
/// </summary>
internal sealed class SimLogger(PeerProcess process) : ILogger, ILoggerFactory
{
    private readonly SimCluster _cluster = process.Machine.Cluster;

    public bool IsEnabled(LogLevel logLevel) =>
        process.IsAlive && logLevel >= (_cluster.IsTracing ? LogLevel.Information : LogLevel.Warning);

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel))
            return;
        if (eventId.Name == "RecoveringUpload" && state is IEnumerable<KeyValuePair<string, object?>> fields)
        {
            var root = fields.Select(static each => each.Value).OfType<Ipld.Cid>().Single();
            _cluster.Uploads.OnRecovering(process.Machine, _cluster.AllContents.First(content => content.Root.Cid == root));
        }

        if (eventId.Id == Invariant.EventId)
            _cluster.Fail($"assertion: {process.Machine}: {formatter(state, exception)}");
        else if (exception is not null && logLevel >= LogLevel.Error)
            _cluster.Fail($"{process.Machine}: {formatter(state, exception)}: {exception}");
        else if (_cluster.IsTracing)
            _cluster.Trace($"    {process.Machine} logs: {formatter(state, exception)}");
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
        // It holds nothing.
    }
}
