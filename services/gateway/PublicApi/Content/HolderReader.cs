using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Holders;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using Libp2p.Transfers;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>
/// One read of the public API from a peer that has a whole copy, so that the local IPFS daemon stores nothing. It uses the holder's RPC API
/// and needs no setting. If no holder can deliver, as with older peers, followers or shards, the local connector puts the content
/// together from blocks. Not thread-safe.
/// </summary>
/// <param name="holders">The way to the holders.</param>
/// <param name="root">The pinned CID.</param>
/// <param name="readLocally">Reads through the local connector.</param>
/// <param name="requireCopyAsync">Counts the copies, and throws if there is none. It gets the holders that were found to be away.</param>
/// <param name="timeProvider">The clock.</param>
internal sealed class HolderReader(
    HolderFinder holders,
    Cid root,
    Func<HolderRead, CancellationToken, IAsyncEnumerable<HolderPart>> readLocally,
    Func<IEnumerable<ContentHolder>, CancellationToken, Task> requireCopyAsync,
    TimeProvider timeProvider)
{
    // After a longer search, the reader should not wait for the local IPFS daemon as well before it hears that no copy is left.
    private static readonly TimeSpan QuickFailure = TimeSpan.FromSeconds(2);

    /// <summary>Streams the parts. If the holder fails or is slow within a file, the <see cref="ResumeRule"/> says how to go on.</summary>
    public async IAsyncEnumerable<HolderPart> ReadAsync(HolderRead request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var isResumable = request.Read is { Car: false, Tar: false };
        ResumeRule? rule = null;
        while (true)
        {
            var candidates = await LocateAsync(cancellationToken);
            rule ??= new(candidates, isResumable);
            await using var read = await OpenAsync(candidates, request, cancellationToken);
            var sent = 0L;
            while (read.HasPart)
            {
                sent += read.Part.Read?.Data.Length ?? 0;
                yield return read.Part;
                var waitingSince = timeProvider.GetTimestamp();
                try
                {
                    await read.MoveNextAsync(read.Holder is not null && rule.LeavesSlowHolder, cancellationToken);
                }
                catch (Exception error) when (error is RpcException or OperationCanceledException && read.Holder is not null)
                {
                    cancellationToken.ThrowIfCancellationRequested();

                    // A list has no bytes of content, but its first entry was progress too.
                    var bytes = request.CallCase == HolderRead.CallOneofCase.Read ? sent : 1;
                    var broken = new BrokenRead(bytes, timeProvider.GetElapsedTime(waitingSince), NamesDamage(error));
                    if (!holders.HandleBreak(rule, read.Holder, root.ToByteString(), broken, error.Message).Resumes)
                        throw;
                    break;
                }
            }

            if (!read.HasPart || (sent > 0 && sent == request.Read!.Length))
                yield break;
            request = request.Clone();
            request.Read.Offset += sent;
            request.Read.Length -= request.Read.Length > 0 ? sent : 0;
        }
    }

    private static HolderRead FromAnyPeer(HolderRead request) => request switch
    {
        { Read: { } read } => new() { Read = new(read) { Sharded = true } },
        { List: { } list } => new() { List = new(list) { Sharded = true } },
        _ => new() { Stat = new(request.Stat) { Sharded = true } },
    };

    /// <summary>Returns whether the holder's Kubo has ended a read with an error, as it does at a corrupt block.</summary>
    private static bool NamesDamage(Exception error) => error is RpcException { StatusCode: StatusCode.Unknown };

    private async Task<OpenRead> OpenAsync(IReadOnlyList<ContentHolder> candidates, HolderRead request, CancellationToken cancellationToken)
    {
        var started = timeProvider.GetTimestamp();
        var (_, read, failures) =
            await holders.Race.RunAsync(candidates, (holder, token) => OpenAtAsync(holder, request, token), cancellationToken);
        if (read is not null)
            return read;
        if (timeProvider.GetElapsedTime(started) > QuickFailure)
        {
            var away = failures.Where(static failure => failure.Fault == HolderFault.Unavailable);
            await requireCopyAsync(away.Select(static failure => failure.Holder), cancellationToken);
        }

        return await OpenRead.StartAsync(null, token => readLocally(FromAnyPeer(request), token), timeProvider, cancellationToken);
    }

    private async Task<IReadOnlyList<ContentHolder>> LocateAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await holders.LocateAsync(new() { Cid = root.ToByteString() }, cancellationToken)).Holders;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unavailable)
        {
            // The consensus service is not ready, and the local way does not need it.
            return [];
        }
    }

    private async Task<OpenRead> OpenAtAsync(ContentHolder holder, HolderRead request, CancellationToken cancellationToken)
    {
        if (await holders.CheckAsync(holder, root.ToByteString(), acceptsStatus: false, cancellationToken) is null)
            throw new HolderException(holder, HolderFault.Unsupported, "runs an older version, which may send a damaged block");
        try
        {
            return await OpenRead.StartAsync(
                holder,
                token => holder.Local ? readLocally(request, token) : ReadRemoteAsync(holder, request, token),
                timeProvider,
                cancellationToken);
        }
        catch (RpcException error) when (error.StatusCode is not (StatusCode.NotFound or StatusCode.FailedPrecondition))
        {
            if (NamesDamage(error))
                holders.RequestScrub(holder, root.ToByteString());
            throw HolderException.CreateUnavailable(holder, error.Status.Detail);
        }
    }

    private async IAsyncEnumerable<HolderPart> ReadRemoteAsync(
        ContentHolder holder, HolderRead request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var parts = holders.Blocks.Liveness.ReadAsync(
            token => holders.Files.ReadFromHolder(new(request) { Peer = holder.Peer }, cancellationToken: token),
            timeProvider,
            cancellationToken);
        await foreach (var part in parts)
            yield return part.Error is { } error ? throw error.ToException() : part;
    }

    /// <summary>A stream that is positioned on a part, or at its end.</summary>
    private sealed class OpenRead : IDisposable, IAsyncDisposable
    {
        private readonly Deadline _ended;
        private readonly IAsyncEnumerator<HolderPart> _parts;

        private OpenRead(ContentHolder? holder, Func<CancellationToken, IAsyncEnumerable<HolderPart>> read, TimeProvider timeProvider)
        {
            Holder = holder;
            _ended = new(Timeout.InfiniteTimeSpan, timeProvider, CancellationToken.None);
            _parts = read(_ended.Token).GetAsyncEnumerator(_ended.Token);
        }

        /// <summary>The holder; null if the blocks come from any peer.</summary>
        public ContentHolder? Holder { get; }

        public bool HasPart { get; private set; }

        public HolderPart Part => _parts.Current;

        public static async Task<OpenRead> StartAsync(
            ContentHolder? holder,
            Func<CancellationToken, IAsyncEnumerable<HolderPart>> read,
            TimeProvider timeProvider,
            CancellationToken cancellationToken)
        {
            var open = new OpenRead(holder, read, timeProvider);
            try
            {
                await open.MoveNextAsync(leavesIfSlow: false, cancellationToken);
                return open;
            }
            catch
            {
                await open.DisposeAsync();
                throw;
            }
        }

        public async ValueTask MoveNextAsync(bool leavesIfSlow, CancellationToken cancellationToken)
        {
            _ended.Restart(leavesIfSlow ? TransferWatch.SlowTimeout : Timeout.InfiniteTimeSpan);
            await using (cancellationToken.Register(() => _ended.Restart(TimeSpan.Zero)))
                HasPart = await _parts.MoveNextAsync();
            _ended.Suspend();
        }

        public void Dispose() => _ = DisposeAsync().AsTask();

        public async ValueTask DisposeAsync()
        {
            await _parts.DisposeAsync();
            _ended.Dispose();
        }
    }
}
