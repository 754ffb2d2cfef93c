using Cluster.Contracts;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests;

/// <summary>Reads the trailer itself, because <see cref="ErrorCauses.GetCause(Exception)"/> would also know these texts.</summary>
public sealed class ErrorCauseTests
{
    [Fact]
    public async Task Rejected_pins_and_unpins_name_their_causes()
    {
        await using var peer = await GrpcTestPeer.StartAsync();
        var cid = TestPeer.Cid(1).ToByteString();

        Assert.Equal("NOT_PINNED", await GetCauseAsync(peer.Cluster.UnpinAsync(new() { Cid = cid })));
        Assert.Equal("INVALID_REPLICATION", await GetCauseAsync(Pin(new() { ReplicationFactorMin = 3, ReplicationFactorMax = 2 })));
        Assert.Equal("NOT_ENOUGH_PEERS", await GetCauseAsync(Pin(new() { ReplicationFactorMin = 99, ReplicationFactorMax = 99 })));
        Assert.Equal("EXPIRY_IN_PAST", await GetCauseAsync(Pin(new() { ExpireAt = new() { Seconds = 1000 } })));
        await Pin(new());
        Assert.Equal("PINNED_RECURSIVELY", await GetCauseAsync(Pin(new() { Mode = V1.PinMode.Direct })));

        AsyncUnaryCall<V1.Pin> Pin(V1.PinOptions options) => peer.Cluster.PinAsync(new() { Cid = cid, Options = options });
    }

    private static async Task<string?> GetCauseAsync(AsyncUnaryCall<V1.Pin> call) =>
        (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).Trailers.GetValue(ErrorCauses.Header);
}
