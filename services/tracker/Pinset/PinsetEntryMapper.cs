using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Operations;
using Google.Protobuf;
using Ipld;

namespace Cluster.Tracker.Pinset;

/// <summary>Converts pins of the pinset to entries of the tracker, which knows what the pin means for this peer.</summary>
internal static class PinsetEntryMapper
{
    /// <summary>
    /// Returns the entry of a pin. A pin is on all peers if both replication factors say so; meta pins have no allocations either.
    /// </summary>
    public static PinsetEntry ToPinsetEntry(this Pin pin, Cid cid, ReadOnlySpan<byte> localPeer, bool isVolunteer)
    {
        var options = pin.Options ?? new PinOptions();
        return new PinsetEntry
        {
            Cid = cid,
            Kind = pin.Type switch
            {
                PinType.Meta => PinsetEntryType.Meta,
                PinType.ClusterDag => PinsetEntryType.ClusterDag,
                PinType.Shard => PinsetEntryType.Shard,
                _ => PinsetEntryType.Data,
            },
            ShouldBePinnedHere = IsAllocated(pin, localPeer, isVolunteer),
            IsChoosable = isVolunteer && pin.IsChoosable(localPeer),
            IsMoving = pin.LeavingPeers.Count > 0,
            IsRenewed = pin.Type is PinType.Shard or PinType.ClusterDag && options.Metadata.ContainsKey(Model.ShardParts.RenewedKey),
            IsMetered = Model.PinningService.RequestedContent.IsMetered(options.Metadata),
            MaxDepth = pin.MaxDepth,
            PinUpdate = !options.PinUpdate.IsEmpty && Cid.TryFromBytes(options.PinUpdate.Span, out var source, out _) ? source : null,
            Ancestry = pin.Ancestry.IsEmpty ? null : Model.PinAncestry.Read(pin.Ancestry.Span),
            Created = pin.Timestamp.ToDateTimeOffset(),
            Owner = HashOwner(pin.Author),
            Source = SourceOf(options),
            Details = pin.ToDetails().ToByteArray(),
        };
    }

    /// <summary>Returns the <see cref="QueueFacts.Owner"/> for the name of a user, which is empty if there is none.</summary>
    public static ulong HashOwner(string name) => name.Length == 0 ? 0 : Hash(Encoding.UTF8.GetBytes(name));

    /// <summary>A user with the role <c>pin</c> is one source. People who share a login, or have none, differ in the origins of their pins.</summary>
    private static uint SourceOf(PinOptions options) =>
        options.Origins.Count == 0 || Model.PinningService.RequestedContent.IsMetered(options.Metadata)
            ? 0
            : options.Origins.Aggregate(0u, static (sum, origin) => unchecked(sum + (uint)Hash(origin.Span)));

    /// <summary>The result is stored, so it must be the same in every process.</summary>
    private static ulong Hash(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(bytes));

    /// <summary>Returns whether other peers hold the content of a pin, and the local one does not.</summary>
    public static bool IsRemote(this Pin pin, ReadOnlySpan<byte> localPeer, bool isVolunteer) =>
        pin.Type != PinType.Meta && !IsAllocated(pin, localPeer, isVolunteer);

    /// <summary>Returns whether a volunteer decides for itself about a pin: it is on all peers, and is more than one block.</summary>
    public static bool IsChoosable(this Pin pin, ReadOnlySpan<byte> localPeer) =>
        pin is { Type: not PinType.Meta, MaxDepth: not 0 } && IsOnAllPeers(pin) && !Names(pin, localPeer);

    /// <summary>Returns the fields that every status of the pin repeats.</summary>
    public static PinInfo ToDetails(this Pin pin)
    {
        var options = pin.Options ?? new PinOptions();
        var details = new PinInfo { Name = options.Name, Created = pin.Timestamp, InPinset = true };
        details.Allocations.Add(pin.Allocations);
        details.Origins.Add(options.Origins);
        if (options.Metadata.Count > 0)
            details.Metadata.Add(options.Metadata);
        return details;
    }

    private static bool IsOnAllPeers(Pin pin) => pin.Options is { ReplicationFactorMin: -1, ReplicationFactorMax: -1 };

    private static bool IsAllocated(Pin pin, ReadOnlySpan<byte> localPeer, bool isVolunteer) =>
        (IsOnAllPeers(pin) && !(isVolunteer && pin.IsChoosable(localPeer))) || Names(pin, localPeer);

    private static bool Names(Pin pin, ReadOnlySpan<byte> localPeer)
    {
        var isNamed = false;
        for (var i = 0; i < pin.Allocations.Count; i++)
            isNamed |= pin.Allocations[i].Span.SequenceEqual(localPeer);
        return isNamed;
    }
}
