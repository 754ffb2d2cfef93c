using Cluster.Model;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using Ipld;
using Libp2p;
using Metadata = Cluster.Model.Metadata;

namespace Cluster.Contracts;

/// <summary>Converts pins and their options. Values that clients send are checked here, so that services can rely on them.</summary>
public static class PinMapper
{
    /// <summary>Maximum size of the options of a pin: name, metadata, origins and allocations together.</summary>
    public const int MaxOptionsBytes = 1 << 20;

    /// <summary>Returns the message of a pin.</summary>
    public static V1.Pin ToMessage(this Pin pin)
    {
        ArgumentNullException.ThrowIfNull(pin);
        var message = new V1.Pin
        {
            Cid = pin.Cid.ToByteString(),
            Type = pin.Type.ToMessage(),
            MaxDepth = pin.MaxDepth,
            Reference = pin.Reference.ToByteString(),
            Timestamp = pin.Timestamp.ToMessage(),
            Options = pin.Options.ToMessage(),
            HasUserAllocations = pin.HasUserAllocations,
            Author = pin.Author,
            RemovedBy = pin.RemovedBy,
            Ancestry = pin.Ancestry is { } ancestry ? ByteString.CopyFrom(ancestry.ToBytes()) : ByteString.Empty,
        };
        AddPeers(message.LeavingPeers, pin.LeavingPeers);
        AddPeers(message.Allocations, pin.Allocations);
        return message;
    }

    /// <summary>Returns the message of the options.</summary>
    public static V1.PinOptions ToMessage(this PinOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var message = new V1.PinOptions
        {
            ReplicationFactorMin = options.Replication.Minimum,
            ReplicationFactorMax = options.Replication.Maximum,
            Name = options.Name,
            Mode = options.Mode == PinMode.Direct ? V1.PinMode.Direct : V1.PinMode.Recursive,
            ShardSize = options.ShardSize,
            ExpireAt = options.ExpireAt.ToMessage(),
            PinUpdate = options.PinUpdate.ToByteString(),
            Base = options.Base.ToByteString(),
            BaseName = options.BaseName,
            BaseRule = options.BaseRule?.ToMessage(),
            DefaultName = options.HasDefaultName,
        };
        AddPeers(message.UserAllocations, options.UserAllocations);
        AddOrigins(message.Origins, options.Origins);
        AddMetadata(message.Metadata, options.Metadata);
        return message;
    }

    /// <summary>Returns the type as a message has it.</summary>
    public static V1.PinType ToMessage(this PinType type) => (V1.PinType)type.ToStoredIndex();

    /// <summary>Returns the type; types of later versions are kept.</summary>
    public static PinType ToModel(this V1.PinType type) => PinTypes.FromStoredIndex((ulong)type);

    /// <summary>Returns the options that a client requests, or the defaults if it sends none.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the options are too large or contain an invalid identifier.</exception>
    public static PinOptions ToModel(this V1.PinOptions? options)
    {
        if (options is null)
            return PinOptions.Default;
        if (options.CalculateSize() > MaxOptionsBytes)
            throw InvalidArgument.Error($"the options of the pin are larger than {MaxOptionsBytes} bytes");
        return new PinOptions
        {
            Replication = new ReplicationFactors(options.ReplicationFactorMin, options.ReplicationFactorMax),
            Name = options.Name,
            Mode = options.Mode == V1.PinMode.Direct ? PinMode.Direct : PinMode.Recursive,
            ShardSize = options.ShardSize,
            UserAllocations = options.UserAllocations.Count == 0 ? null : ToPeerIds(options.UserAllocations),
            ExpireAt = options.ExpireAt.ToModel(),
            Metadata = options.Metadata.Count == 0 ? null : Metadata.From(options.Metadata),
            PinUpdate = options.PinUpdate.ToOptionalCid("pin_update"),
            Base = options.Base.ToOptionalCid("base"),
            BaseName = options.BaseName,
            BaseRule = options.BaseRule?.ToModel(),
            HasDefaultName = options.DefaultName,
            Origins = options.Origins.Count == 0 ? null : [.. options.Origins.Select(ToOrigin)],
        };
    }

    /// <summary>
    /// Returns the pin that a client requests: the preset if there is one (the adder sets the type and the allocations itself),
    /// otherwise a data pin.
    /// </summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the request contains an invalid value.</exception>
    public static Pin ToModel(this V1.PinRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var cid = request.Cid.ToOptionalCid();
        if (request.Preset is not { } preset)
            return Pin.WithOptions(cid, request.Options.ToModel());
        return new Pin
        {
            Cid = cid,
            Type = preset.Type.ToModel(),
            MaxDepth = preset.MaxDepth,
            Reference = preset.Reference.ToOptionalCid("reference"),
            Allocations = ToPeerIds(preset.Allocations),
            Options = (request.Options ?? preset.Options).ToModel() with { Mode = PinDepth.ToMode(preset.MaxDepth) },
        };
    }

    /// <summary>Returns the status of a pin without the entries of its peers.</summary>
    public static V1.GlobalPinInfo ToGlobalPinInfo(this Pin pin)
    {
        ArgumentNullException.ThrowIfNull(pin);
        var message = new V1.GlobalPinInfo
        {
            Cid = pin.Cid.ToByteString(),
            Name = pin.Options.Name,
            Created = pin.Timestamp.ToMessage(),
            InPinset = true,
        };
        AddPeers(message.Allocations, pin.Allocations);
        AddOrigins(message.Origins, pin.Options.Origins);
        AddMetadata(message.Metadata, pin.Options.Metadata);
        return message;
    }

    private static void AddPeers(RepeatedField<ByteString> field, IReadOnlyList<PeerId>? peers)
    {
        for (var i = 0; i < (peers?.Count ?? 0); i++)
            field.Add(peers![i].ToByteString());
    }

    private static void AddOrigins(RepeatedField<ByteString> field, IReadOnlyList<Multiaddr>? origins)
    {
        for (var i = 0; i < (origins?.Count ?? 0); i++)
            field.Add(origins![i].ToByteString());
    }

    private static void AddMetadata(MapField<string, string> field, Metadata? metadata)
    {
        if (metadata is null)
            return;
        foreach (ref readonly var entry in metadata.Entries)
            field[entry.Key] = entry.Value;
    }

    private static PeerId[] ToPeerIds(RepeatedField<ByteString> peers)
    {
        var result = new PeerId[peers.Count];
        for (var i = 0; i < result.Length; i++)
            result[i] = peers[i].ToPeerId();
        return result;
    }

    /// <summary>Reads the address of an IPFS daemon that has the content. It must end with the peer ID (error text of v1.1.6).</summary>
    private static Multiaddr ToOrigin(ByteString bytes)
    {
        var address = bytes.ToMultiaddr();
        return address.PeerId is null ? throw InvalidArgument.Error($"multiaddress does not contain peer ID: {address}") : address;
    }
}
