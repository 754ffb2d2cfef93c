using System.Runtime.CompilerServices;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Google.Protobuf;
using Libp2p;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>One peer's response about one block: either a miss, or hashed bytes.</summary>
internal sealed record BlockAnswer(SoughtBlock Block, BlockMiss? Miss, ByteString Data, IReadOnlyList<ByteString>? Links);

/// <summary>Asks one peer for blocks, with the best protocol that it has, and hashes what it sends. Not thread-safe.</summary>
internal sealed class BlockRequester(IPeerCalls calls, IConsensus consensus, PeerId peer, IReadOnlyList<SoughtBlock> blocks)
{
    /// <summary>The calls of the protocol for single blocks that a peer serves at a time.</summary>
    private const int MaxSingleReads = 3;

    private const string NoLinks = "cannot list its links";

    private readonly bool _isTrusted = peer == calls.LocalPeer || consensus.IsTrusted(peer);
    private readonly bool[] _isAnswered = new bool[blocks.Count];

    /// <summary>The misses that count unless the protocol for single blocks brings the block after all.</summary>
    private readonly List<BlockAnswer> _doubtful = [];

    /// <inheritdoc cref="BlockReadOptions.IsBackground"/>
    public bool IsBackground { get; init; }

    /// <summary>Returns exactly one answer for each block, whatever the peer sends.</summary>
    /// <param name="isBulk">Whether the peer may read the blocks with one export.</param>
    /// <param name="fetches">Whether the local IPFS daemon fetches them.</param>
    /// <param name="cancellationToken">Ends the calls.</param>
    public async IAsyncEnumerable<IReadOnlyList<BlockAnswer>> AskAsync(
        bool isBulk, bool fetches, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = new V1.StoredBlocksRequest
        {
            Cids = { blocks.Select(static block => block.Cid.ToByteString()) },
            Bulk = isBulk,
            Background = IsBackground,
            Fetch = fetches,
            Expected = blocks.Any(block => block.IsSharded || block.IsExpectedAt(peer)),
        };
        var (error, answered) = (new PeerError(PeerFailure.Unreachable, "its response is incomplete"), 0);
        await foreach (var result in calls.StreamAsync(peer, StoredBlocksHandler.Method, request, cancellationToken))
        {
            error = result.Error ?? error;

            // Messages without news would let a peer keep the read open indefinitely.
            if (!result.Succeeded || result.Value.Blocks.Where(TryMarkAnswered).ToList() is not [_, ..] results)
                break;
            answered += results.Count;
            yield return Accept(results, result.Value);
        }

        // A peer that does not trust this one resets the stream, but may still send single blocks of the pins that this one has to store.
        var rest = blocks.Where((_, index) => !_isAnswered[index]).Select(block => Fail(block, error)).ToList();
        var isRefused = error.Kind is PeerFailure.Unreachable or PeerFailure.NotTrusted && answered == 0
            && (peer == calls.LocalPeer || calls.IsConnected(peer));
        if (error.Kind == PeerFailure.Unsupported || isRefused)
            _doubtful.AddRange(rest);
        else if (rest.Count > 0)
            yield return rest;
        await foreach (var answers in AskSinglyAsync(cancellationToken))
            yield return answers;
    }

    private bool TryMarkAnswered(Api.BlockResult result)
    {
        if ((uint)result.Index >= blocks.Count || _isAnswered[result.Index])
            return false;
        return _isAnswered[result.Index] = true;
    }

    private List<BlockAnswer> Accept(List<Api.BlockResult> results, V1.StoredBlocks message)
    {
        var answers = new List<BlockAnswer>(results.Count);
        foreach (var result in results)
        {
            var block = blocks[result.Index];
            if (result.Failure == Api.BlockFailure.Unspecified)
                answers.Add(Verify(block, result.Data, block.NeedsLinks || result.LinksListed ? result.Links : null, message.Hashed));
            else if (message.Unreadable.Contains(result.Index))
                _doubtful.Add(Miss(block, BlockMissKind.Failed, result.Reason));
            else
                answers.Add(Miss(block, BlockMissKind.Missing, result.Reason));
        }

        return answers;
    }

    private async IAsyncEnumerable<BlockAnswer[]> AskSinglyAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        PeerError? error = null;
        foreach (var chunk in _doubtful.Chunk(MaxSingleReads))
        {
            foreach (var answer in await Task.WhenAll(chunk.Select(AskOneAsync)))
                yield return [answer];
        }

        async Task<BlockAnswer> AskOneAsync(BlockAnswer earlier)
        {
            var (block, isOlder) = (earlier.Block, earlier.Miss!.Kind == BlockMissKind.Unsupported);
            if (block.NeedsLinks)
                return earlier;
            if (error is null)
            {
                var pin = block.Wanted.Pin.IsDefined ? block.Wanted.Pin : block.Cid;
                var request = new V1.ReadBlockRequest { Cid = block.Cid.ToByteString(), Pin = pin.ToByteString() };
                var result = await calls.CallAsync(peer, StoredBlocksHandler.SingleMethod, request, cancellationToken);
                if (result is { Succeeded: true, Value.HasData: true })
                    return Verify(block, result.Value.Data, null, isHashedThere: false);
                if (result.Succeeded)
                    return isOlder ? Miss(block, BlockMissKind.Missing, "lacks it") : earlier;
                error = result.Error;
            }

            return isOlder ? Fail(block, error) : earlier;
        }
    }

    /// <summary>Applies the rule for all blocks. What cannot be checked here is taken only from a trusted peer.</summary>
    private BlockAnswer Verify(SoughtBlock block, ByteString data, IReadOnlyList<ByteString>? links, bool isHashedThere) =>
        BlockHash.Matches(block.Cid, data.Span) switch
        {
            false => Miss(block, BlockMissKind.Corrupt, "has sent bytes that do not match its CID"),
            null when !(_isTrusted && isHashedThere) => Miss(
                block, BlockMissKind.Unsupported, "has it, but only a trusted peer's Kubo with Datastore.HashOnRead can verify its hash"),
            _ when links is not null && !_isTrusted => Miss(block, BlockMissKind.Unsupported, NoLinks),
            _ => new(block, null, data, links),
        };

    private BlockAnswer Fail(SoughtBlock block, PeerError error) => error.Kind == PeerFailure.Unsupported
        ? Miss(block, BlockMissKind.Unsupported, block.NeedsLinks ? NoLinks : "runs a version that sends no blocks")
        : Miss(block, BlockMissKind.Failed, $"has failed: {error.Message}", isBusy: error.Kind == PeerFailure.Busy);

    private BlockAnswer Miss(SoughtBlock block, BlockMissKind kind, string reason, bool isBusy = false) =>
        new(block, new(peer, kind, reason) { IsBusy = isBusy }, ByteString.Empty, null);
}
