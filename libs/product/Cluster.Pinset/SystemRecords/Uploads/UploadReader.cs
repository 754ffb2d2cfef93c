using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Records;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The unfinished uploads in a snapshot, which must outlive every enumeration.</summary>
public sealed class UploadReader(StateSnapshot snapshot)
{
    /// <summary>Returns one upload, with the bases that it keeps for a root. It has no parts if the cluster keeps nothing for it.</summary>
    public UnfinishedUpload Get(UploadSender sender, UploadKey key, Cid root = default)
    {
        var roots = sender.IsCharged && root.IsDefined ? snapshot.Owned.ListRequests(sender.Name, root) : [];
        var bases = roots.SelectMany(request => snapshot.Requests.ListChildren(request.Id.ToEntryCid())).Where(IsBase);
        return new(key, sender, [.. snapshot.Requests.ListChildren(key.Cid)], [.. bases]);
    }

    /// <summary>Lists the uploads of one sender, or with null those of all senders.</summary>
    public IEnumerable<UnfinishedUpload> List(UploadSender? sender = null)
    {
        var mayHaveBases = sender is not { } one || (one.IsCharged && snapshot.Owned.GetUsage(one.Name).Hidden > 0);
        var bases = (mayHaveBases ? snapshot.Requests.ListReplaced() : [])
            .Where(request => IsBase(request) && (sender is null || GetSender(request) == sender));
        return snapshot.Requests.ListPieces(sender?.StoredName).Concat(bases)
            .GroupBy(static part => part.GetUpload()!.Value)
            .Select(parts => new UnfinishedUpload(
                parts.Key, sender ?? GetSender(parts.First()), [.. parts.Where(static part => !IsBase(part))], [.. parts.Where(IsBase)]));
    }

    /// <summary>Lists the uploads that a user has begun in any role.</summary>
    public IEnumerable<UnfinishedUpload> ListOfUser(string name) =>
        List(new(name, IsCharged: true)).Concat(List(new(name, IsCharged: false)));

    /// <summary>Counts the pieces in all uploads of a sender.</summary>
    public int CountPieces(UploadSender sender) => snapshot.Requests.CountPieces(sender.StoredName);

    /// <summary>Returns whether any upload of a sender has this piece.</summary>
    public bool HasPiece(UploadSender sender, Cid cid) =>
        snapshot.Requests.CountFor(cid.Bytes) > 0 && snapshot.Requests.ListPieces(sender.StoredName).Any(piece => piece.Cid == cid);

    /// <summary>Returns whether a pin exists only as a piece. Its mark alone does not tell, because others may pin its CID too.</summary>
    public bool IsOnlyPiece(Pin pin) =>
        UploadPiece.IsPiece(pin.Options.Metadata) && ClaimRule.GetOwn(pin) is null && FindAdopter(pin) is null;

    /// <inheritdoc cref="IsOnlyPiece(Pin)"/>
    public bool IsOnlyPiece(ReadOnlySpan<byte> record) => UploadPiece.MayBeIn(record) && IsOnlyPiece(PinRecord.Read(record));

    /// <summary>Returns a request that keeps a pin as content although the pin has the mark of a piece; null if there is none.</summary>
    public PinningRequest? FindAdopter(Pin pin)
    {
        if (!UploadPiece.IsPiece(pin.Options.Metadata))
            return null;
        using var requests = snapshot.Requests.ListFor(pin.Cid);
        while (requests.MoveNext())
        {
            if (snapshot.Requests.FindRequest(requests.Id) is { } request && request.KeepsContent())
                return request;
        }

        return null;
    }

    private static bool IsBase(PinningRequest request) => request.GetPurpose() is RequestPurpose.UploadBase;

    private UploadSender GetSender(PinningRequest part) =>
        part.Owner.Length > 0 ? new(part.Owner, IsCharged: true) : new(snapshot.Requests.Find(part.Id)!.Author, IsCharged: false);
}
