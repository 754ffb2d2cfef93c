using Grpc.Core;
using KuboRpc;

namespace Cluster.IpfsUploads;

/// <summary>
/// Joins the imports of concurrent small uploads into one request, which Kubo handles faster than many. An import never waits for company:
/// it is sent at once if few requests are running, and otherwise with all that are waiting when one of them ends. Thread-safe.
/// </summary>
/// <param name="send">Sends one request, as <see cref="KuboClient.ImportAtOnceAsync"/> does.</param>
/// <param name="stopping">Cancelled when the process stops.</param>
internal sealed class SharedImports(
    Func<IReadOnlyList<KuboImport>, CancellationToken, Task<IReadOnlyList<KuboException?>>> send, CancellationToken stopping)
{
    /// <summary>Number of requests at a time. While Kubo pins the roots of one, it can store the blocks of another.</summary>
    internal const int MaxRunningRequests = 2;

    /// <summary>Maximum number of small uploads that are held in memory. They have at most 64 MiB.</summary>
    internal const int MaxUploads = 256;

    private const int MaxRequestImports = 64;
    private const int MaxRequestBytes = 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly LinkedList<Member> _queue = new();
    private int _running;
    private int _uploads;

    /// <summary>Takes the place of an upload until the result is disposed.</summary>
    /// <exception cref="RpcException">ABORTED: all places are taken.</exception>
    public IDisposable Reserve()
    {
        lock (_lock)
        {
            if (_uploads == MaxUploads)
                throw new RpcException(new Status(StatusCode.Aborted, $"{MaxUploads} small uploads are waiting: stream this one"));
            _uploads++;
            return new Place(this);
        }
    }

    /// <summary>Stores and pins blocks, in one request with others if the IPFS daemon is busy.</summary>
    /// <param name="import">The blocks and their pins.</param>
    /// <param name="cancellationToken">
    /// Removes the import from the queue. Once it is sent, the cancellation is reported only at the end of the request. The others depend
    /// on that request, and the caller cannot remove pins that it has yet to make.
    /// </param>
    public async Task ImportAsync(KuboImport import, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var member = new Member(import);
        LinkedListNode<Member> node;
        lock (_lock)
            node = _queue.AddLast(member);
        SendQueued();
        await using (cancellationToken.Register(() => Leave(node, cancellationToken)))
            await member.Result.Task;
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Stores and pins blocks with a request of their own, for which no other import waits.</summary>
    public async Task ImportAloneAsync(KuboImport import, CancellationToken cancellationToken)
    {
        if ((await send([import], cancellationToken))[0] is { } error)
            throw error;
    }

    private void Leave(LinkedListNode<Member> node, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (node.List is null)
                return;
            _queue.Remove(node);
        }

        node.Value.Result.SetCanceled(cancellationToken);
    }

    /// <summary>Starts a request if an import is waiting and few requests are running.</summary>
    private void SendQueued()
    {
        var members = new List<Member>();
        lock (_lock)
        {
            if (_running == MaxRunningRequests || _queue.Count == 0)
                return;
            _running++;
            for (var bytes = 0; _queue.First is { } next && members.Count < MaxRequestImports && bytes < MaxRequestBytes;)
            {
                _queue.RemoveFirst();
                members.Add(next.Value);
                bytes += next.Value.Import.Bytes;
            }
        }

        // The members receive its result and its errors.
        _ = SendAsync(members);
    }

    private async Task SendAsync(List<Member> members)
    {
        var request = RequestAsync(members);
        await ((Task)request).ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
            _running--;
        SendQueued();
        await Task.WhenAll(members.Select((member, index) => CompleteAsync(member, request, index, isShared: members.Count > 1)));
    }

    private async Task<IReadOnlyList<KuboException?>> RequestAsync(List<Member> members) =>
        await send([.. members.Select(static member => member.Import)], stopping);

    private async Task CompleteAsync(Member member, Task<IReadOnlyList<KuboException?>> request, int index, bool isShared)
    {
        try
        {
            // Kubo rejects a whole request for one block that it does not accept, so only a request for each import shows whose it was.
            if (isShared && request.Exception?.InnerException is KuboException and not KuboTimeoutException)
                await ImportAloneAsync(member.Import, stopping);
            else if ((await request)[index] is { } error)
                throw error;
            member.Result.SetResult();
        }
        catch (Exception error)
        {
            member.Result.SetException(error);
        }
    }

    private sealed class Member(KuboImport import)
    {
        public KuboImport Import => import;

        public TaskCompletionSource Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Place(SharedImports owner) : IDisposable
    {
        public void Dispose()
        {
            lock (owner._lock)
                owner._uploads--;
        }
    }
}
