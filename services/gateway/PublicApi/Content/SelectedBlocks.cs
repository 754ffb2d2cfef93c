using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>
/// Writes chosen blocks of a pin as a CAR file. A block is requested only after a link to it has been read, so a caller learns nothing
/// about the blocks of other pins.
/// </summary>
internal sealed class SelectedBlocks(ServiceClients peer)
{
    public const int MaxCount = 1000;

    public async IAsyncEnumerable<ReadFileResponse> ReadCarAsync(
        Cid root, IEnumerable<string> named, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var wanted = named.Select(static text => ApiFields.ParseCid(text, "blocks").ToCid()).ToList();
        var unlinked = wanted.Where(cid => cid.ToV1() != root.ToV1()).ToHashSet();
        using var car = new MemoryStream();
        await CarWriter.WriteHeaderAsync(car, [root], cancellationToken);
        while (wanted.Count > 0)
        {
            Cid[] batch = [.. wanted.TakeWhile(cid => !unlinked.Contains(cid)).Take(PinnedBlocks.BatchSize)];
            if (batch.Length == 0)
                throw ApiStatus.InvalidArgument("blocks", "each must be the root of the pin, or be linked by an earlier one");
            wanted.RemoveRange(0, batch.Length);
            foreach (var (cid, found) in batch.Zip(await peer.FetchBlocksAsync(root, batch, cancellationToken)))
            {
                var block = found ?? throw ApiStatus.Create(
                    StatusCode.Unavailable, ErrorCause.NoCopyAvailable, $"no reachable peer has a sound copy of the block {cid} of {root}");
                unlinked.ExceptWith(BlockLinks.Read(cid.Codec, block.Span) ?? []);
                await CarWriter.WriteBlockAsync(car, cid, block.Memory, cancellationToken);
                yield return new() { Data = ByteString.CopyFrom(car.GetBuffer(), 0, (int)car.Length) };
                car.SetLength(0);
            }
        }
    }
}
