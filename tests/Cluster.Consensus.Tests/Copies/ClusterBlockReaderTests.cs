using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Contracts;
using Google.Protobuf;
using Ipld;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Copies;

/// <summary>Reads the blocks of a pin that is allocated to a trusted peer, which is asked first, and to a follower.</summary>
public sealed class ClusterBlockReaderTests : IAsyncLifetime
{
    private static readonly PeerId Trusted = TestPeer.Id(1);
    private static readonly PeerId Follower = TestPeer.Id(2);

    private static readonly Dictionary<Cid, ByteString> Blocks = Enumerable.Range(0, 20)
        .Select(number => ByteString.CopyFromUtf8($"block {number}")).ToDictionary(data => CidPrefix.V1.Sum(Multicodec.Raw, data.Span));

    private readonly FakePeers _peers = new();
    private readonly TestPeer _peer;

    public ClusterBlockReaderTests() => _peer = new(
        wrap: inner => new FakePeersetConsensus((SinglePeerConsensus)inner, TestPeer.Self) { Trusted = { Trusted } },
        replace: services => services.AddSingleton<IPeerCalls>(_peers));

    public enum Answer
    {
        Lacks,
        Corrupt,
        Good,
        Unreadable,
        Omits,
        Freezes,
        Repeats,
        Resets,
    }

    public async ValueTask InitializeAsync() =>
        await _peer.ForceAsync(TestPeer.Request(1, TestPeer.Factors(2, 2)) with { Allocations = [Trusted, Follower] });

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task Each_block_gets_one_true_result_and_each_peer_one_request()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            PeerId[] peers = [TestPeer.Self, Trusted, Follower];
            var answers = peers.SelectMany(_ => Blocks.Keys, (peer, cid) => (peer, cid))
                .ToDictionary(key => key, _ => (Answer)random.Next((int)Answer.Freezes));
            _peers.Respond = (peer, cid) => answers[(peer, cid)];
            _peers.Asked.Clear();

            var reads = await ReadAllAsync();

            Assert.Equal(Enumerable.Range(0, Blocks.Count), reads.Select(read => read.Index));
            Assert.Distinct(_peers.Asked);
            foreach (var ((cid, data), read) in Blocks.Zip(reads))
            {
                var given = peers.Select(peer => answers[(peer, cid)]).ToList();
                var expected = given.Contains(Answer.Good) ? (BlockOutcome.Found, data)
                    : (given.Max() <= Answer.Corrupt ? BlockOutcome.Absent : BlockOutcome.Unknown, ByteString.Empty);
                Assert.Equal(expected, (read.Outcome, read.Data));
            }
        }
    }

    [Theory]
    [InlineData(Answer.Lacks, 1)]
    [InlineData(Answer.Corrupt, 1)]
    [InlineData(Answer.Repeats, 1)]
    [InlineData(Answer.Unreadable, 0)]
    [InlineData(Answer.Omits, 0)]
    public async Task A_follower_stands_in_and_only_a_bad_or_missing_block_causes_a_scrub(Answer answer, int scrubs)
    {
        _peers.Respond = (peer, _) => peer == Follower ? Answer.Good : answer;

        Assert.All(await ReadAllAsync(), read => Assert.Equal(Follower, read.Source));

        await _peer.Get<DamageReporter>().StepAsync(default);
        await _peer.Get<DamageReporter>().StepAsync(default);
        Assert.Equal(Enumerable.Repeat(Trusted, scrubs), _peers.Scrubbed);
    }

    [Fact]
    public async Task A_frozen_holder_delays_one_read_by_a_second_and_the_next_one_not_at_all()
    {
        _peers.Respond = (peer, _) => peer == Follower ? Answer.Good : Answer.Freezes;
        var reading = ReadAllAsync();
        Assert.Equal([Trusted], _peers.Asked);

        _peer.Clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(Blocks.Values, (await reading).Select(read => read.Data));
        await ReadAllAsync();
        Assert.Equal([Trusted, Follower, Follower], _peers.Asked);
    }

    [Fact]
    public async Task The_blocks_of_a_given_peer_are_unknown_when_the_time_is_up()
    {
        _peers.Respond = (peer, _) => peer == Follower ? Answer.Freezes : Answer.Good;
        var reading = ReadAllAsync(new() { Peers = [Follower], Timeout = TimeSpan.FromSeconds(5) });

        _peer.Clock.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(Blocks.Count, (await reading).Count(read => read.Outcome == BlockOutcome.Unknown));
    }

    [Fact]
    public async Task A_peer_that_resets_the_stream_of_a_follower_is_asked_block_by_block()
    {
        _peers.Respond = (_, _) => Answer.Resets;
        Assert.Equal(Blocks.Values, (await ReadAllAsync(new() { Peers = [Trusted] })).Select(read => read.Data));
    }

    [Theory]
    [InlineData(1, true, BlockOutcome.Found)]
    [InlineData(1, false, BlockOutcome.Unknown)]
    [InlineData(2, true, BlockOutcome.Unknown)]
    public async Task An_unknown_hash_function_needs_a_trusted_Kubo_that_hashes(int peer, bool hashes, BlockOutcome expected)
    {
        _peers.Respond = (_, _) => Answer.Corrupt;
        _peers.Hashes = hashes;
        var block = new WantedBlock(TestPeer.Cid(1), Cid.CreateV1(Multicodec.Raw, Multihash.Create(0x300001, new byte[32])));

        var read = await _peer.Get<ClusterBlockReader>().ReadOneAsync(block, new() { Peers = [TestPeer.Id(peer)] }, default);

        Assert.Equal(expected, read.Outcome);
    }

    [Fact]
    public async Task A_block_of_a_path_is_dropped_unless_it_matches_its_CID()
    {
        var blocks = await _peer.Get<ClusterBlockReader>().ReadPathsAsync(TestPeer.Cid(1), default, new(), default);
        Assert.Equal(Blocks.Keys.First(), Assert.Single(blocks).Cid.ToCid());
    }

    private async Task<List<BlockRead>> ReadAllAsync(BlockReadOptions? options = null) => await _peer.Get<ClusterBlockReader>()
        .ReadAsync([.. Blocks.Keys.Select(cid => new WantedBlock(TestPeer.Cid(1), cid))], options ?? new(), default)
        .SelectMany(reads => reads).OrderBy(read => read.Index).ToListAsync();

    private sealed class FakePeers : FakePeerCalls
    {
        public Func<PeerId, Cid, Answer> Respond { get; set; } = (_, _) => Answer.Lacks;

        public bool Hashes { get; set; }

        public ConcurrentQueue<PeerId> Asked { get; } = [];

        public List<PeerId> Scrubbed { get; } = [];

        public override Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        {
            var response = Activator.CreateInstance<TResponse>();
            if (request is V1.ScrubRequest)
                Scrubbed.Add(peer);
            if (request is V1.ReadBlockRequest read && Respond(peer, read.Cid.ToCid()) == Answer.Resets)
                ((V1.ReadBlockResponse)(object)response).Data = Blocks[read.Cid.ToCid()];
            if (response is V1.ReadPathsResponse paths)
                paths.Blocks.Add(Blocks.Keys.Select(cid => new V1.PathBlock { Cid = cid.ToByteString(), Data = Blocks.Values.First() }));
            return Task.FromResult(new PeerResult<TResponse>(response));
        }

        public override async IAsyncEnumerable<PeerResult<TResponse>> StreamAsync<TRequest, TResponse>(
            PeerId peer,
            PeerMethod<TRequest, TResponse> method,
            TRequest request,
            [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            Asked.Enqueue(peer);
            foreach (var (index, cid) in ((V1.StoredBlocksRequest)(object)request).Cids.Select(cid => cid.ToCid()).Index())
            {
                var answer = Respond(peer, cid);
                var result = new Api.BlockResult { Index = index, Data = answer == Answer.Good ? Blocks[cid] : ByteString.Empty };
                var message = new V1.StoredBlocks { Blocks = { result, new Api.BlockResult { Index = -1 } }, Hashed = Hashes };
                if (answer is Answer.Lacks or Answer.Unreadable)
                    result.Failure = Api.BlockFailure.Unavailable;
                if (answer == Answer.Unreadable)
                    message.Unreadable.Add(index);
                if (answer == Answer.Freezes)
                    await Task.Delay(Timeout.Infinite, cancellationToken);
                if (answer == Answer.Resets)
                    yield return new(new PeerError(PeerFailure.Unreachable, "stream reset"));
                for (var isDue = answer != Answer.Omits; isDue; isDue = answer == Answer.Repeats)
                    yield return new((TResponse)(object)message);
            }
        }
    }
}
