using System.Buffers.Text;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Hosting.PublicApi;

/// <summary>Converts pins, statuses and searches between the public API and the services, and validates what clients send.</summary>
public static class ApiPinMapper
{
    public static Pin ToApi(V1.Pin pin) => new()
    {
        Cid = ApiFields.FormatCid(pin.Cid),
        Name = pin.Options.Name,
        Metadata = { Model.PinningService.MarkCodec.Omit(pin.Options.Metadata).ToDictionary() },
        CreateTime = ToStored(pin.Timestamp),
        ExpireTime = ToStored(pin.Options.ExpireAt),
        MinCopies = pin.Options.ReplicationFactorMin,
        MaxCopies = pin.Options.ReplicationFactorMax,
        Allocations = { pin.Allocations.Select(ApiFields.FormatPeer) },
        Origins = { pin.Options.Origins.Select(origin => origin.ToMultiaddr().ToString()) },
        Type = (PinType)pin.Type,
        MaxDepth = pin.MaxDepth,
        Reference = ApiFields.FormatCid(pin.Reference),
        ShardSize = (long)pin.Options.ShardSize,
        UpdatedCid = ApiFields.FormatCid(pin.Options.PinUpdate),
        Author = pin.Author,
        Existing = pin.Existing,
    };

    public static Pin ToApi(V1.FoundPin found)
    {
        var pin = ToApi(found.Pin);
        pin.Owners.Add(found.Owners);
        pin.Editable = found.Editable;
        pin.Folder = found.Folder;
        pin.OwnOptions = found.OwnOptions is { } own ? ToApi(own) : null;
        return pin;
    }

    public static PinStatus ToApi(string cid, V1.PinCount count) => new()
    {
        Cid = cid,
        Found = count.Pin is not null,
        GoodCopies = count.Pin?.Good ?? 0,
        NeededCopies = count.Pin?.Needed ?? 0,
        SizeBytes = (long)count.Size,
        Copies = { count.Pin?.Holders.Select(ToApi) ?? [] },
        Error = count.Error,
        ExpireTime = ToStored(count.ExpireAt),
        KeptVersions = { count.KeptVersions.Select(static version => version.ToCid().ToString()) },
    };

    public static V1.PinOptions ToMessage(PinOptions? options) => options is null ? new() : new()
    {
        Name = options.Name,
        Metadata = { options.Metadata },
        ReplicationFactorMin = options.MinCopies != 0 ? options.MinCopies : options.MaxCopies,
        ReplicationFactorMax = options.MaxCopies != 0 ? options.MaxCopies : options.MinCopies,
        ExpireAt = ToMessage(options.ExpireTime, "expire_time"),
        UserAllocations = { options.PreferredPeers.Select(peer => ApiFields.ParsePeer(peer, "preferred_peers")) },
        Origins = { options.Origins.Select(ParseOrigin) },
        Mode = options.Direct ? V1.PinMode.Direct : V1.PinMode.Recursive,
    };

    public static V1.SearchPinsRequest ToMessage(ListPinsRequest request) => new()
    {
        PageSize = request.PageSize >= 0 ? request.PageSize : throw ApiStatus.InvalidArgument("page_size", "it cannot be negative"),
        PageToken = ParseToken(request.PageToken),
        Order = (int)request.Order,
        Query = request.Query,
        Name = request.Name,
        NamePrefix = request.NamePrefix,
        Metadata = { request.Metadata },
        Peer = request.Peer.Length > 0 ? ApiFields.ParsePeer(request.Peer, "peer") : ByteString.Empty,
        States = { request.States.Distinct().Where(state => state != PinCopyState.Pinning).Select(ToMessage) },
        Fetching = request.States.Contains(PinCopyState.Pinning),
        Types_ = { request.Types_.Distinct().Select(ToMessage) },
        Owner = request.Owner,
        Author = request.Author,
        StartTime = ToMessage(request.StartTime, "start_time"),
        EndTime = ToMessage(request.EndTime, "end_time"),
        Reverse = request.Reverse,
        OmitSiteContent = request.OmitSiteContent,
        OmitOldVersions = request.OmitOldVersions,
        Health = { request.Health.Distinct().Select(ToMessage) },
    };

    private static PinOptions ToApi(V1.PinOptions options) => new()
    {
        Name = options.Name,
        Metadata = { Model.PinningService.MarkCodec.Omit(options.Metadata).ToDictionary() },
        MinCopies = options.ReplicationFactorMin,
        MaxCopies = options.ReplicationFactorMax,
        ExpireTime = ToStored(options.ExpireAt),
        Origins = { options.Origins.Select(origin => origin.ToMultiaddr().ToString()) },
        Direct = options.Mode == V1.PinMode.Direct,
    };

    private static PinCopy ToApi(V1.CountedPin.Types.Holder holder) => new()
    {
        Peer = ApiFields.FormatPeer(holder.Peer.Id),
        PeerName = holder.Peer.Name,
        State = holder.Copy is { State: V1.CopyState.Waiting, Fetch: not null } ? PinCopyState.Pinning : (PinCopyState)holder.Copy.State,
        Error = holder.Copy.Error,
        ErrorCause = OlderPeerErrors.RecognizeStatus(holder.Copy.Error).ToName(),
        UpdateTime = ToApi(holder.Copy.Since),
        Attempts = holder.Copy.Attempts,
        FetchRoute = (PinCopyRoute)holder.Copy.FetchRoute,
        FetchedBytes = holder.Copy.Fetch?.Bytes ?? 0,
        FetchedBlocks = holder.Copy.Fetch?.Blocks ?? 0,
        ProgressTime = ToApi(holder.Copy.Fetch?.ProgressAt),
        VerifyTime = ToApi(holder.Copy.CheckedAt),
    };

    private static Timestamp? ToApi(V1.Time? time) => time is null ? null : Timestamp.FromDateTimeOffset(time.ToDateTimeOffset());

    // The pinset keeps whole seconds, and a write must return what later reads do.
    private static Timestamp? ToStored(V1.Time? time) => ToApi(time) is { } exact ? new() { Seconds = exact.Seconds } : null;

    private static V1.CopyState ToMessage(PinCopyState state) => state is >= PinCopyState.Pinned and <= PinCopyState.Unknown
        ? (V1.CopyState)state
        : throw ApiStatus.InvalidArgument("states", "unknown value");

    private static V1.PinHealth ToMessage(PinHealth health) => health != PinHealth.Unspecified && System.Enum.IsDefined(health)
        ? (V1.PinHealth)health
        : throw ApiStatus.InvalidArgument("health", "unknown value");

    private static V1.PinType ToMessage(PinType type) =>
        type is >= PinType.Data and <= PinType.Shard ? (V1.PinType)type : throw ApiStatus.InvalidArgument("types", "unknown value");

    private static V1.Time? ToMessage(Timestamp? time, string field)
    {
        try
        {
            return time?.ToDateTimeOffset().ToMessage();
        }
        catch (InvalidOperationException)
        {
            throw ApiStatus.InvalidArgument(field, "not a time of the years 1 to 9999");
        }
    }

    private static ByteString ParseToken(string text)
    {
        try
        {
            return ByteString.CopyFrom(Base64Url.DecodeFromChars(text));
        }
        catch (FormatException)
        {
            throw ApiStatus.InvalidArgument("page_token", "not a token of an earlier response");
        }
    }

    private static ByteString ParseOrigin(string text) => Multiaddr.TryParse(text, out var address, out var error)
        ? address.ToByteString()
        : throw ApiStatus.InvalidArgument("origins", error);
}
