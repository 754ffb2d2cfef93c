using System.Collections.Concurrent;
using Cluster.Connector.Uploads;
using Grpc.Core;
using Ipld;

namespace Cluster.Connector.Tests;

internal sealed class FakePinset : IPinsetReader
{
    public ConcurrentDictionary<Cid, PinRecord> Records { get; } = new();

    public int Copies { get; set; }

    public bool IsDown { get; set; }

    public Task<PinRecord?> GetAsync(Cid cid, CancellationToken cancellationToken) =>
        IsDown ? throw new RpcException(new Status(StatusCode.Unavailable, "down")) : Task.FromResult(Records.GetValueOrDefault(cid));

    public IAsyncEnumerable<Cid> ListUnpinnedRootsAsync(CancellationToken cancellationToken) => Records.Keys.ToAsyncEnumerable()
        .Where(async (cid, token) => await GetAsync(cid, token) is { IsLocal: true });

    public Task<int> CountCopiesAsync(Cid cid, CancellationToken cancellationToken) => Task.FromResult(Copies);
}
