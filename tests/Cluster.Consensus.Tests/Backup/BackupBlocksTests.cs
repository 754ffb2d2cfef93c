using Cluster.Consensus.Backup;
using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Google.Protobuf;
using Ipld;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Backup;

/// <summary>Reads one block of a pin that is allocated to the peers 1 and 2.</summary>
public sealed class BackupBlocksTests : IAsyncLifetime
{
    private static readonly ByteString Data = ByteString.CopyFromUtf8("data");
    private static readonly Cid Block = CidPrefix.V1.Sum(Multicodec.Raw, Data.Span);

    private readonly FakePeers _peers = new();
    private readonly TestPeer _peer;

    public BackupBlocksTests() => _peer = new(replace: services => services.AddSingleton<IPeerCalls>(_peers));

    public enum Holder
    {
        Empty,
        Good,
        Corrupt,
        Dead,
        Older,
        OlderAndCorrupt,
        Go,
    }

    public async ValueTask InitializeAsync() =>
        await _peer.ForceAsync(TestPeer.Request(1, TestPeer.Factors(2, 2)) with { Allocations = [TestPeer.Id(1), TestPeer.Id(2)] });

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Theory]
    [InlineData(Holder.Empty, Holder.Good, 0)]
    [InlineData(Holder.Corrupt, Holder.Good, 0)]
    [InlineData(Holder.Dead, Holder.Good, 0)]
    [InlineData(Holder.OlderAndCorrupt, Holder.Older, 0)]
    [InlineData(Holder.Go, Holder.Older, 0)]
    [InlineData(Holder.Go, Holder.Dead, 1)]
    public async Task The_next_holder_sends_the_block_and_only_v1_1_6_causes_a_fetch(Holder first, Holder second, int fetches)
    {
        _peers.Holders[TestPeer.Id(1)] = first;
        _peers.Holders[TestPeer.Id(2)] = second;

        var result = await ReadAsync(TestPeer.Cid(1));

        Assert.Equal((Api.BlockFailure.Unspecified, Data, fetches), (result.Failure, result.Data, _peers.Fetches));
    }

    [Fact]
    public async Task A_block_that_no_holder_has_whole_is_unavailable_with_the_reason_of_each()
    {
        _peers.Holders[TestPeer.Id(1)] = Holder.Corrupt;
        _peers.Holders[TestPeer.Id(2)] = Holder.Dead;
        _peer.HaveFreeSpace(1, 2);

        var result = await ReadAsync(TestPeer.Cid(1));

        Assert.Equal((Api.BlockFailure.Unavailable, ByteString.Empty), (result.Failure, result.Data));
        Assert.EndsWith("; p1 has sent bytes that do not match its CID; p2 has failed: it is down", result.Reason);
    }

    [Fact]
    public async Task The_block_of_a_removed_pin_is_sent_as_long_as_a_peer_has_it()
    {
        Assert.Equal(Api.BlockFailure.Removed, (await ReadAsync(TestPeer.Cid(2))).Failure);
        _peers.Holders[TestPeer.Self] = Holder.Good;
        Assert.Equal(Data, (await ReadAsync(TestPeer.Cid(2))).Data);
    }

    private async Task<Api.BlockResult> ReadAsync(Cid pin)
    {
        var results = new List<Api.BlockResult>();
        await _peer.Get<BackupBlocks>().ReadAsync([new() { Pin = pin.ToByteString(), Cid = Block.ToByteString() }], AddAsync, default);
        return Assert.Single(results);

        Task AddAsync(Api.ReadBlocksResponse response)
        {
            results.AddRange(response.Blocks);
            return Task.CompletedTask;
        }
    }

    private sealed class FakePeers : FakePeerCalls
    {
        private static readonly PeerError Unsupported = new(PeerFailure.Unsupported, "protocols not supported");

        public Dictionary<PeerId, Holder> Holders { get; } = [];

        public int Fetches { get; set; }

        public override Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken) =>
            Task.FromResult<PeerResult<TResponse>>(Holders[peer] is Holder.Go or Holder.Dead
                ? new(Unsupported)
                : new((TResponse)(object)new V1.ReadBlockResponse { Data = Holders[peer] == Holder.Older ? Data : ByteString.Empty }));

        public override IAsyncEnumerable<PeerResult<TResponse>> StreamAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        {
            var fetches = request is V1.StoredBlocksRequest { Fetch: true };
            Fetches += fetches ? 1 : 0;
            var result = (fetches ? Holder.Good : Holders.GetValueOrDefault(peer)) switch
            {
                Holder.Empty => Respond(new() { Failure = Api.BlockFailure.Unavailable, Reason = "lacks it" }),
                Holder.Good => Respond(new() { Data = Data }),
                Holder.Corrupt => Respond(new() { Data = ByteString.CopyFromUtf8("rot") }),
                Holder.Dead => new PeerResult<TResponse>(new PeerError(PeerFailure.Unreachable, "it is down")),
                _ => new PeerResult<TResponse>(Unsupported),
            };
            return new[] { result }.ToAsyncEnumerable();

            static PeerResult<TResponse> Respond(Api.BlockResult block) =>
                new((TResponse)(object)new V1.StoredBlocks { Blocks = { block } });
        }
    }
}
