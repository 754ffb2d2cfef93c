using System.Security.Cryptography;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Ipld;

namespace Cluster.Pinset.Records;

/// <summary>New allocations for one version of a pin's record. It has no effect on any other version.</summary>
public sealed class AllocationChange
{
    private readonly byte[] _expectedHash;
    private readonly Pin _placement;

    private AllocationChange(byte[] expectedHash, Pin placement)
    {
        _expectedHash = expectedHash;
        _placement = placement;
    }

    public Cid Cid => _placement.Cid;

    /// <summary>The replication factors that the new allocations were chosen for.</summary>
    public ReplicationFactors Replication => _placement.Options.Replication;

    private bool ClearsUpdate { get; init; }

    /// <summary>Creates the change that gives a stored pin the allocations, leaving peers and user's mark of another.</summary>
    public static AllocationChange Create(Pin stored, Pin result)
    {
        var bare = new Pin { Cid = stored.Cid, Type = stored.Type, Options = new() { Replication = result.Options.Replication } };
        return new(Hash(stored), ClaimRule.WithPlacement(bare, result));
    }

    /// <summary>Creates the change that only clears <c>pin_update</c>. It is for CRDT mode, and <see cref="ToBytes"/> loses it.</summary>
    public static AllocationChange ClearUpdate(Pin stored) => new(Hash(stored), stored) { ClearsUpdate = true };

    /// <summary>Reads the result of <see cref="ToBytes"/>.</summary>
    /// <exception cref="FormatException">The bytes are damaged.</exception>
    public static AllocationChange Parse(ReadOnlySpan<byte> bytes) =>
        bytes.Length > SHA256.HashSizeInBytes && PinRecord.Read(bytes[SHA256.HashSizeInBytes..]) is { Cid.IsDefined: true } placement
            ? new(bytes[..SHA256.HashSizeInBytes].ToArray(), placement)
            : throw new FormatException("a change of allocations has no CID");

    /// <summary>Returns the expected hash, followed by a record whose only options are the factors.</summary>
    public byte[] ToBytes() => [.. _expectedHash, .. PinRecord.ToBytes(_placement)];

    /// <summary>Returns the changed pin; null if the present one is not the expected version, or is gone.</summary>
    public Pin? ApplyTo(Pin? present)
    {
        if (present is null || !Hash(present).AsSpan().SequenceEqual(_expectedHash))
            return null;
        return ClearsUpdate
            ? present with { Options = present.Options with { PinUpdate = default } }
            : ClaimRule.WithPlacement(present, _placement);
    }

    // A Raft member drops these fields until it is upgraded. With them in the hash, members would later decide differently.
    private static byte[] Hash(Pin pin) => SHA256.HashData(PinRecord.ToBytes(pin with
    {
        LeavingPeers = [],
        ReplacedPeers = [],
        HasUserAllocations = false,
        Author = string.Empty,
        FirstTimestamp = default,
        Ancestry = null,
        Basis = null,
    }));
}
