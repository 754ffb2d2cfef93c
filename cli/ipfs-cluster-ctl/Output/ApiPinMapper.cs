using Cluster.Model;
using Google.Protobuf.WellKnownTypes;
using Ipld;
using Libp2p;
using ApiPin = Cluster.Contracts.Api.V1.Pin;

namespace Cluster.Ctl.Output;

/// <summary>Converts pins of the public API, so that they are printed like those of the REST API.</summary>
internal static class ApiPinMapper
{
    public static Pin ToModel(ApiPin pin) => new()
    {
        Cid = ParseCid(pin.Cid),
        Type = PinTypes.FromStoredIndex((ulong)pin.Type),
        Allocations = [.. pin.Allocations.Select(peer => PeerId.Parse(peer))],
        MaxDepth = pin.MaxDepth,
        Reference = ParseCid(pin.Reference),
        Timestamp = ToModel(pin.CreateTime),
        Options = new PinOptions
        {
            Name = pin.Name,
            Metadata = pin.Metadata.Count > 0 ? Metadata.From(pin.Metadata) : null,
            Replication = new(pin.MinCopies, pin.MaxCopies),
            Mode = PinDepth.ToMode(pin.MaxDepth),
            ShardSize = (ulong)pin.ShardSize,
            ExpireAt = ToModel(pin.ExpireTime),
            PinUpdate = ParseCid(pin.UpdatedCid),
            Origins = [.. pin.Origins.Select(origin => Multiaddr.Parse(origin))],
        },
    };

    private static Cid ParseCid(string text) => text.Length > 0 ? Cid.Parse(text) : default;

    private static GoTime ToModel(Timestamp? time) => time is null ? GoTime.Zero : GoTime.FromUnix(time.Seconds, time.Nanos);
}
