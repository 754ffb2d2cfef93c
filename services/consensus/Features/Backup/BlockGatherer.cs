using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Grpc.Core;
using Ipld;
using Libp2p;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Backup;

/// <summary>
/// Reads the blocks of a backup from their holders. In each round every missing block is asked of its next peer, so a missing or corrupt
/// block costs one further request. The local IPFS daemon stores nothing, unless only a peer of v1.1.6 has the block. Thread-safe.
/// </summary>
internal sealed class BlockGatherer(
    IConsensus consensus, IPeerCalls calls, MetricCache metrics, ICopyCensus census, StoredBlocksHandler local)
{
    private const int MaxPeers = 32;

    /// <summary>The calls that an older peer serves at a time.</summary>
    private const int MaxSingleReads = 3;

    /// <summary>Sends a message with results. It may be called by several tasks at a time.</summary>
    private delegate Task Send(Api.ReadBlocksResponse response);

    /// <summary>Sends exactly one result for each wanted block, one message at a time.</summary>
    public async Task ReadAsync(
        IReadOnlyList<Api.WantedBlock> wanted, Func<Api.ReadBlocksResponse, Task> sendAsync, CancellationToken cancellationToken)
    {
        using var turn = new SemaphoreSlim(1);
        var missing = await PrepareAsync(wanted, cancellationToken);
        for (var round = 0; missing.Exists(block => round < block.Peers.Count); round++)
        {
            var groups = missing.Where(block => round < block.Peers.Count).GroupBy(block => block.Peers[round]).ToList();
            await Task.WhenAll(groups.Select(group => AskAsync(group.Key, [.. group], SendAsync, cancellationToken)));
            missing.RemoveAll(static block => block.IsFound);
        }

        if (missing.FindAll(static block => block.NeedsFetch) is [_, ..] indirect)
            await FetchAsync(indirect, SendAsync, cancellationToken);
        missing.RemoveAll(static block => block.IsFound);
        if (missing.Count > 0)
            await sendAsync(await ExplainAsync(missing, cancellationToken));

        async Task SendAsync(Api.ReadBlocksResponse response)
        {
            await turn.WaitAsync(cancellationToken);
            try
            {
                await sendAsync(response);
            }
            finally
            {
                turn.Release();
            }
        }
    }

    private static V1.StoredBlocksRequest CreateRequest(List<SoughtBlock> blocks, bool fetch) =>
        new() { Cids = { blocks.Select(static block => block.Cid.ToByteString()) }, Fetch = fetch };

    /// <summary>Passes on the good blocks of a message, and reports the others.</summary>
    private static async Task AcceptAsync(
        V1.StoredBlocks message, List<SoughtBlock> asked, bool isTrusted, Action<SoughtBlock, string> onMiss, Send sendAsync)
    {
        var response = new Api.ReadBlocksResponse();
        foreach (var result in message.Blocks)
        {
            if (asked.ElementAtOrDefault(result.Index) is not { IsFound: false } block)
                continue;
            if (result.Failure != Api.BlockFailure.Unspecified)
            {
                onMiss(block, result.Reason);
            }
            else if (!(BlockHash.Matches(block.Cid, result.Data.Span) ?? isTrusted))
            {
                onMiss(block, "has sent bytes that do not match its CID");
            }
            else
            {
                (block.IsFound, result.Index) = (true, block.Index);
                response.Blocks.Add(result);
            }
        }

        if (response.Blocks.Count > 0)
            await sendAsync(response);
    }

    private async Task<List<SoughtBlock>> PrepareAsync(IReadOnlyList<Api.WantedBlock> wanted, CancellationToken cancellationToken)
    {
        // Each request has its own order, which spreads the reads over the holders.
        PeerId[] online = [calls.LocalPeer, .. (await consensus.PeersAsync(cancellationToken)).Where(IsOnline).Shuffle()];
        var pins = new Dictionary<Cid, (Pin? Pin, PeerId[] Peers)>();
        var blocks = new List<SoughtBlock>(wanted.Count);
        foreach (var block in wanted)
        {
            var cid = block.Pin.ToCid("pin");
            if (!pins.TryGetValue(cid, out var known))
            {
                var pin = consensus.State.Find(cid);
                pins[cid] = known = (pin, ChoosePeers(pin?.Allocations ?? [], online));
            }

            blocks.Add(new SoughtBlock(blocks.Count, block.Cid.ToCid(), cid, known.Pin, known.Peers));
        }

        return blocks;
    }

    /// <summary>Puts the allocated peers first. The others may retain a copy, and a peer that seems offline may not be.</summary>
    private static PeerId[] ChoosePeers(IReadOnlyList<PeerId> allocated, PeerId[] online) =>
        [.. online.OrderByDescending(allocated.Contains).Distinct().Take(MaxPeers).Union(allocated)];

    private bool IsOnline(PeerId peer) => calls.IsConnected(peer) || metrics.IsServing(peer);

    private async Task AskAsync(PeerId peer, List<SoughtBlock> blocks, Send sendAsync, CancellationToken cancellationToken)
    {
        // Links cannot be checked against a hash.
        var isTrusted = peer == calls.LocalPeer || consensus.IsTrusted(peer);
        var asked = isTrusted ? blocks : SetAsideWithLinks(peer, blocks);
        if (asked.Count == 0)
            return;
        await foreach (var result in calls.StreamAsync(peer, StoredBlocksHandler.Method, CreateRequest(asked, false), cancellationToken))
        {
            if (result.Succeeded)
                await AcceptAsync(result.Value, asked, isTrusted, (block, text) => NoteMiss(block, peer, text), sendAsync);
            else if (result.Error.Kind == PeerFailure.Unsupported)
                await AskOlderPeerAsync(peer, SetAsideWithLinks(peer, asked), isTrusted, sendAsync, cancellationToken);
            else
                asked.ForEach(block => NoteMiss(block, peer, $"has failed: {result.Error.Message}"));
        }
    }

    /// <summary>Returns the blocks that need no links. The others have to be fetched from this peer.</summary>
    private static List<SoughtBlock> SetAsideWithLinks(PeerId peer, List<SoughtBlock> blocks)
    {
        blocks.FindAll(static block => BackupLimits.NeedsLinks(block.Cid)).ForEach(block => block.NoteIndirect(peer));
        return blocks.FindAll(static block => !BackupLimits.NeedsLinks(block.Cid));
    }

    /// <summary>Reads the blocks one by one, with the protocol of healing.</summary>
    private async Task AskOlderPeerAsync(
        PeerId peer, List<SoughtBlock> blocks, bool isTrusted, Send sendAsync, CancellationToken cancellationToken)
    {
        PeerError? error = null;
        foreach (var chunk in blocks.Chunk(MaxSingleReads).TakeWhile(_ => error is null))
            await Task.WhenAll(chunk.Select(ReadOneAsync));
        foreach (var block in error is null ? [] : blocks)
        {
            if (error!.Kind == PeerFailure.Unsupported)
                block.NoteIndirect(peer);
            else
                NoteMiss(block, peer, $"has failed: {error.Message}");
        }

        async Task ReadOneAsync(SoughtBlock block)
        {
            var request = new V1.ReadBlockRequest { Cid = block.Cid.ToByteString(), Pin = block.PinCid.ToByteString() };
            var result = await calls.CallAsync(peer, BlockHandler.Method, request, cancellationToken);
            if (!result.Succeeded)
            {
                error = result.Error;
            }
            else if (result.Value is { HasData: true, Data.Length: <= BackupLimits.MaxBlockBytes })
            {
                var message = new V1.StoredBlocks { Blocks = { new Api.BlockResult { Data = result.Value.Data } } };
                await AcceptAsync(message, [block], isTrusted, (_, text) => NoteMiss(block, peer, text), sendAsync);
            }
            else
            {
                NoteMiss(block, peer, "lacks it");
            }
        }
    }

    private async Task FetchAsync(List<SoughtBlock> blocks, Send sendAsync, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var message in local.ReadAsync(CreateRequest(blocks, fetch: true), cancellationToken))
                await AcceptAsync(message, blocks, isTrusted: true, NoteFailure, sendAsync);
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            blocks.ForEach(block => NoteFailure(block, $"has failed: {error.Status.Detail}"));
        }

        static void NoteFailure(SoughtBlock block, string text) => block.NoteFailedFetch($"the contacted peer's IPFS daemon {text}");
    }

    private void NoteMiss(SoughtBlock block, PeerId peer, string text)
    {
        const int MaxLength = 200;
        var name = metrics.PingOf(peer).PeerName is { Length: > 0 } known ? known : peer.ToString();
        block.NoteMiss(peer, string.Concat($"{name} {text}".ReplaceLineEndings(" ").EnumerateRunes().Take(MaxLength)));
    }

    /// <summary>Tells the blocks that are lost from those whose pin is gone or has never had a copy. In doubt a block is lost.</summary>
    private async Task<Api.ReadBlocksResponse> ExplainAsync(List<SoughtBlock> missing, CancellationToken cancellationToken)
    {
        var counted = await census.CountAsync(missing.Select(static block => block.PinCid), cancellationToken);
        return new() { Blocks = { missing.Select(Explain) } };

        Api.BlockResult Explain(SoughtBlock block)
        {
            var (failure, reason) = !consensus.State.Contains(block.PinCid) ? (Api.BlockFailure.Removed, "it has been unpinned")
                : counted.GetValueOrDefault(block.PinCid) is { NeverHadCopy: true } ? (Api.BlockFailure.Pending, "it has never had a copy")
                : (Api.BlockFailure.Unavailable, block.Describe());
            return new() { Index = block.Index, Failure = failure, Reason = reason };
        }
    }
}
