using Cluster.Hosting.Workers;
using KuboRpc;

namespace Cluster.Connector.Space;

/// <summary>
/// Finds out whether the IPFS daemon can still write. Neither a failed request nor a read-only mount proves that it cannot, because the
/// content may be at fault, and this process may see the disk through a sandbox. Either only leads to a test write. Thread-safe.
/// </summary>
internal sealed class WriteCheck(IKuboRepository client, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>A test that succeeds leaves a block until the next garbage collection, so bad content must not cause many.</summary>
    private static readonly TimeSpan PassTtl = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>The pins may be on another disk than the blocks. No test write reaches that one, so its error expires.</summary>
    private static readonly TimeSpan PinErrorTtl = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private (long At, TimeSpan Pause)? _lastTest;
    private string? _readOnlyError;
    private bool? _seemedReadOnly;
    private bool _isDue;
    private bool _isTesting;
    private volatile string? _error;

    /// <summary>The reason why the IPFS daemon cannot write; null if it can, as far as is known.</summary>
    public string? Error => _error;

    /// <summary>Notes that a write has failed, with its error if that is at hand.</summary>
    public void Suspect(KuboException? error)
    {
        lock (_lock)
        {
            _isDue = true;
            if (error is { Cause: KuboErrorCause.ReadOnly } && _error is null)
                _readOnlyError = Describe(error);
        }
    }

    /// <summary>Makes a test write if one is due.</summary>
    /// <param name="seemsReadOnly">Whether this process sees the disk as read-only. Only a change to that counts.</param>
    /// <param name="cancellationToken">Cancels the test, which then stays due.</param>
    public async Task UpdateAsync(bool seemsReadOnly, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            _isDue |= _error is not null || (seemsReadOnly && _seemedReadOnly == false);
            _seemedReadOnly = seemsReadOnly;
            if (!_isDue || _isTesting || (_lastTest is var (at, pause) && timeProvider.GetElapsedTime(at) < pause))
                return;
            _isTesting = true;
        }

        using var deadline = new Deadline(Timeout, timeProvider, cancellationToken);
        try
        {
            await client.TestWriteAsync(deadline.Token);
            Conclude(null);
        }
        catch (KuboException error) when (error is KuboResponseException or InvalidKuboResponseException && !error.IsDaemonAway)
        {
            // A full disk has its own rules, under which the peer makes room.
            Conclude(error.Cause == KuboErrorCause.DiskFull ? null : Describe(error));
        }
        catch (Exception error) when (error is KuboException || deadline.HasExpired)
        {
            // An IPFS daemon that is slow or away has shown nothing, so the test stays due.
            SpaceLog.RoomUnknown(logger, error.Message);
            lock (_lock)
                _lastTest = (timeProvider.GetTimestamp(), PassTtl);
        }
        finally
        {
            lock (_lock)
                _isTesting = false;
        }
    }

    private static string Describe(KuboException error) => ((error as KuboResponseException)?.DaemonMessage ?? error.Message).Trim();

    private void Conclude(string? blockError)
    {
        lock (_lock)
        {
            var error = blockError ?? _readOnlyError;
            if (error is not null && _error is null)
                SpaceLog.CannotStore(logger, error);
            _lastTest = (timeProvider.GetTimestamp(), blockError is not null ? RetryDelay : error is not null ? PinErrorTtl : PassTtl);
            (_error, _readOnlyError, _isDue) = (error, null, false);
        }
    }
}
