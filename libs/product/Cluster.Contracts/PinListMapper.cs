using Cluster.Contracts.Api.V1;
using Cluster.Model.PinLists;

namespace Cluster.Contracts;

/// <summary>Turns the items of a list into requests.</summary>
public static class PinListMapper
{
    /// <summary>
    /// Joins an item with the options that the user has given, which outrank the list. Only the name does not: it is for the items
    /// that have none. The peer keeps the rest of an existing pin.
    /// </summary>
    public static CreatePinRequest ToRequest(this PinListItem item, Model.PinOptions given, bool isModeGiven)
    {
        var listed = item.Options;
        var expiry = given.ExpireAt.IsZero ? listed.ExpireAt : given.ExpireAt;
        var isDirect = isModeGiven ? given.Mode == Model.PinMode.Direct : item.IsDirect;
        var options = new PinOptions
        {
            Name = item.Name.Length > 0 ? item.Name : given.Name,
            ExpireTime = expiry is { IsZero: false } time ? new() { Seconds = time.UnixSeconds } : null,
            PreferredPeers = { given.UserAllocations?.Select(peer => peer.ToString()) ?? [] },
            Origins = { listed.Origins },
            Direct = isDirect == true,
        };

        // A lone factor is completed from the list if that has both, and otherwise by the peer from the existing pin.
        (options.MinCopies, options.MaxCopies) = listed.Replication.Validate() is null
            ? given.Replication.CompleteWith(listed.Replication)
            : given.Replication.WithDefaults(listed.Replication);
        foreach (var (key, value) in listed.Metadata.Concat(given.Metadata ?? Model.Metadata.Empty))
            options.Metadata[key] = value;
        var merge = new PinMerge { ReplaceMode = isDirect is not null, ReplaceExpiry = expiry is not null };
        return new() { Cid = item.Target, Options = options, Merge = merge };
    }
}
