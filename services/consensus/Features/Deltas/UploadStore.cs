using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Deltas;

/// <summary>Keeps unfinished uploads in the pinset, where any peer finds them for their sender. Thread-safe.</summary>
internal sealed class UploadStore(IConsensus consensus, PinOperations pins, PinPlanner planner, PieceClock clock, TimeProvider timeProvider)
{
    private const int MaxRemovalsPerWrite = 1024;
    private const int MaxKeyLength = 128;
    private const string PinName = "piece of an unfinished upload";

    /// <summary>A piece must outlast the pinning of the root that relies on it.</summary>
    public static readonly TimeSpan MinRemainingLife = TimeSpan.FromHours(6);

    /// <summary>Returns the key of an upload of the caller. The name is empty for an upload without pieces.</summary>
    public static UploadKey GetKey(PinScope scope, string upload) =>
        upload.Length <= MaxKeyLength ? UploadKey.Create(GetSender(scope), upload) : throw CreateKeyError();

    /// <summary>Lists the pieces of one upload that a root may rely on, the oldest first.</summary>
    public List<PinningRequest> ListUsablePieces(StateSnapshot snapshot, PinScope scope, string upload) =>
        [.. GetUsable(snapshot, scope, upload).ContentPieces];

    /// <summary>Returns the pieces of which a root has blocks, the oldest first.</summary>
    /// <exception cref="ClusterException">One of them has gone.</exception>
    public List<PinningRequest> GetUsedPieces(
        StateSnapshot snapshot, PinScope scope, string upload, IEnumerable<Google.Protobuf.ByteString> pieces)
    {
        var needed = pieces.Select(static piece => piece.ToCid()).ToHashSet();
        var used = needed.Count == 0 ? [] : ListUsablePieces(snapshot, scope, upload).FindAll(piece => needed.Remove(piece.Cid));
        return needed.Count == 0 ? used : throw DeltaErrors.SourceRemoved();
    }

    /// <summary>Returns an upload of the caller without the pieces that have ended or are about to.</summary>
    public UnfinishedUpload GetUsable(StateSnapshot snapshot, PinScope scope, string upload)
    {
        var found = snapshot.Uploads.Get(GetSender(scope), GetKey(scope, upload));
        var access = consensus.State.Access.Current;
        var now = timeProvider.GetUtcNow();
        var lasting = found.Pieces.Where(piece => !found.IsOrphan(piece, access) && !clock.HasExpired(piece, now, MinRemainingLife));
        return found with { Pieces = [.. lasting.Where(piece => snapshot.Find(piece.HeldCid) is not null)] };
    }

    /// <summary>Returns an upload of the caller whose root is committed.</summary>
    public UnfinishedUpload Find(PinScope scope, string upload, Cid root)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        return snapshot.Uploads.Get(GetSender(scope), GetKey(scope, upload), root);
    }

    /// <summary>Lists the uploads that a caller reaches: a user's own, or all for an administrator.</summary>
    public List<UnfinishedUpload> ListReachable(PinScope scope) => List(scope.Owner is null ? null : GetSender(scope));

    /// <summary>Lists the uploads that the caller has sent itself.</summary>
    public List<UnfinishedUpload> ListOwn(PinScope scope) => List(GetSender(scope));

    /// <summary>Adds a piece. Of the options of its upload it gets only the factors.</summary>
    /// <exception cref="ClusterException">It does not fit the sender's limits, or could not be listed later.</exception>
    public Task AddPieceAsync(PinScope scope, string upload, Pin uploaded, long size, CancellationToken cancellationToken) =>
        AddPieceAsync(scope, upload, uploaded, size, Metadata.Empty, cancellationToken);

    /// <summary>Adds a piece whose record has further metadata.</summary>
    public async Task AddPieceAsync(
        PinScope scope, string upload, Pin uploaded, long size, Metadata notes, CancellationToken cancellationToken)
    {
        var key = upload.Length > 0 ? GetKey(scope, upload) : throw CreateKeyError();
        var sender = GetSender(scope);
        var date = await clock.GetDateAsync(cancellationToken);
        using (var snapshot = consensus.State.CreateSnapshot())
        {
            if (snapshot.Uploads.HasPiece(sender, uploaded.Cid))
                return;
            if (snapshot.Uploads.CountPieces(sender) >= DeltaFormat.MaxPieces)
                throw DeltaErrors.NeedsFullUpload($"unfinished uploads have reached their limit of {DeltaFormat.MaxPieces} pieces");
        }

        if (uploaded.Allocations?.Any(consensus.IsTrusted) != true)
            throw DeltaErrors.NeedsFullUpload("only untrusted peers would hold the pieces");

        // The receivers were chosen under the rule of the upload, so a piece must not go on to all peers.
        var ruled = planner.CheckUpload(uploaded with { Options = planner.ConfineBase(uploaded.Options, scope.Owner) });
        if (ruled.Options.Replication != uploaded.Options.Replication)
            uploaded = uploaded with { Options = uploaded.Options with { Replication = new(1, uploaded.Allocations.Count) } };
        var mark = UnfinishedUpload.CreatePieceMetadata(size, date, consensus.State.Access.Current.Users.GetValueOrDefault(sender.Name));
        var metadata = Metadata.From([.. mark, .. notes]);
        var pin = uploaded with { Options = new() { Name = PinName, Metadata = metadata, Replication = uploaded.Options.Replication } };
        await pins.WriteAsync(new PinIntent(scope, pin, new IntentPurpose.Piece(key, size)), cancellationToken);
    }

    /// <summary>Sets one entry in the metadata of a piece of the caller, which changes no charge.</summary>
    public async Task NoteAsync(
        PinScope scope, PinningRequest piece, KeyValuePair<string, string> note, CancellationToken cancellationToken)
    {
        var noted = piece with { Meta = Metadata.From([.. piece.Meta.Where(entry => entry.Key != note.Key), note]) };
        await pins.WriteAsync(scope.ForCheckedRecord(), piece.Cid, [StateOperation.Put(noted.ToPin())], cancellationToken);
    }

    /// <summary>Removes one upload of the caller, or all of them for an empty name, and returns their pieces.</summary>
    public async Task<List<PinningRequest>> DiscardAsync(PinScope scope, string upload, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        var key = GetKey(scope, upload);
        var discarded = ListOwn(scope).FindAll(each => upload.Length == 0 || each.Key == key);
        foreach (var each in discarded)
            await RemoveAsync(scope, each, cancellationToken);
        return [.. discarded.SelectMany(static each => each.ContentPieces)];
    }

    /// <summary>Removes the parts of an upload. A caller has asked for that, so it needs no majority.</summary>
    public async Task RemoveAsync(PinScope scope, UnfinishedUpload upload, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        await UnmarkAdoptedAsync(upload.Pieces, cancellationToken);

        // The oldest piece stands for all in the charge of the root, so it goes last.
        foreach (var parts in upload.Parts.Chunk(MaxRemovalsPerWrite).Reverse())
            await pins.WriteAsync(scope, parts[0].Cid, RequestPlanner.PlanRemoval(parts), cancellationToken);
    }

    /// <summary>
    /// Takes the mark off pieces that are content too, so that they have statuses, events and a grace. A request does that itself, unless
    /// its peer had not heard of the piece.
    /// </summary>
    public async Task UnmarkAdoptedAsync(IEnumerable<PinningRequest> pieces, CancellationToken cancellationToken)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        foreach (var pin in pieces.Select(piece => snapshot.Find(piece.Cid)).OfType<Pin>())
        {
            if (snapshot.Uploads.FindAdopter(pin) is not { } adopter || consensus.State.Sites.Current.FindDenial(pin.Cid) is not null)
                continue;
            var options = pin.Options with { Name = adopter.Name, Metadata = UploadPiece.RemoveFalseMark(adopter) };
            var strengthening = StateOperation.Strengthen(RequestedContent.Mark(pin with { Options = options, Basis = null }));
            await pins.WriteAsync(PinScope.Background, pin.Cid, [strengthening], cancellationToken);
        }
    }

    private static UploadSender GetSender(PinScope scope) => new(scope.Author ?? string.Empty, IsCharged: scope.Owner is not null);

    private static ClusterException CreateKeyError() =>
        new(ClusterErrorKind.InvalidArgument, $"upload: expected a key of 1 to {MaxKeyLength} characters");

    private List<UnfinishedUpload> List(UploadSender? sender)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        return [.. snapshot.Uploads.List(sender)];
    }
}
