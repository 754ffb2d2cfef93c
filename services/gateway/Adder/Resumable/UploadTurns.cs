using Cluster.Gateway.Clients;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Lets one request at a time work on a resumable upload. A client that comes back has given its earlier request up, although this peer
/// may not have noticed that the connection is dead. So the newest request interrupts the running one, and waits until that has stored
/// what it has. Thread-safe.
/// </summary>
internal sealed class UploadTurns
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(string? User, string? Owner, string Id), Turn> _running = [];

    /// <summary>Waits for the turn on an upload of the current caller. The ID of another user's upload names a different one.</summary>
    public async Task<Turn> TakeAsync(string id, CancellationToken cancellationToken)
    {
        var key = (CurrentCaller.Value?.User, CurrentCaller.Owner, id);
        while (true)
        {
            Task ended;
            lock (_lock)
            {
                if (!_running.TryGetValue(key, out var running))
                    return _running[key] = new(() => Remove(key));
                ended = running.InterruptAsync();
            }

            await ended.WaitAsync(cancellationToken);
        }
    }

    private void Remove((string?, string?, string) key)
    {
        lock (_lock)
            _running.Remove(key);
    }

    /// <summary>The right to work on one upload, until it is disposed of.</summary>
    public sealed class Turn(Action release) : IDisposable
    {
        private readonly CancellationTokenSource _interruption = new();
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Cancelled when another request wants the upload.</summary>
        public CancellationToken Interrupted => _interruption.Token;

        /// <summary>Asks the request to end, and returns when it has.</summary>
        public Task InterruptAsync() => Task.WhenAll(_interruption.CancelAsync(), _ended.Task);

        public void Dispose()
        {
            release();
            _interruption.Dispose();
            _ended.TrySetResult();
        }
    }
}
