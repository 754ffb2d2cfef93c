using Cluster.Contracts.Api.V1;
using Ipld;

namespace Cluster.RestClient;

/// <summary>
/// Reads and verifies single blocks of a pin. The peer sends a block only together with those that lead to it from the root, so this class
/// remembers where it has seen each link. Not thread-safe.
/// </summary>
internal sealed class FolderBlockSource(ClusterClient client, Cid root)
{
    private readonly Dictionary<Cid, Cid> _parents = [];

    /// <inheritdoc cref="BlockBatchSource"/>
    public IReadOnlyList<Task<byte[]>> Fetch(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        var reading = ReadAsync(cids, cancellationToken);
        return [.. cids.Select(PickAsync)];

        async Task<byte[]> PickAsync(Cid cid) =>
            (await reading).GetValueOrDefault(cid) ?? throw new InvalidDataException($"the peer has not sent the block {cid}");
    }

    private IEnumerable<Cid> GetChain(Cid cid) => cid == root ? [root] : GetChain(_parents[cid]).Append(cid);

    private async Task<Dictionary<Cid, byte[]>> ReadAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        var request = new ReadContentRequest { Cid = root.ToString(), Car = true };
        request.Blocks.Add(cids.SelectMany(GetChain).Distinct().Select(static cid => cid.ToString()));
        using var car = new MemoryStream();
        await foreach (var part in client.CallStreamAsync<ReadContentResponse>(request, cancellationToken))
            part.Data.WriteTo(car);
        car.Position = 0;

        var blocks = new Dictionary<Cid, byte[]>();
        using var reader = await CarReader.OpenAsync(car, acceptVersion2: false, cancellationToken);
        while (await reader.ReadBlockAsync(cancellationToken) is var (cid, data))
        {
            if (!cids.Contains(cid))
                continue;
            blocks[cid] = data.ToArray();
            foreach (var link in BlockLinks.Read(cid.Codec, data.Span) ?? [])
                _parents.TryAdd(link, cid);
        }

        return blocks;
    }
}
