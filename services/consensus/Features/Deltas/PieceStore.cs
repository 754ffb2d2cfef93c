using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Deltas;

/// <summary>Keeps the pieces of unfinished uploads in the pinset, where any peer finds them for their sender. Thread-safe.</summary>
internal sealed class PieceStore(IConsensus consensus, PinOperations pins, PinPlanner planner, TimeProvider timeProvider)
{
    public const int MaxPieces = 1000;

    private const int MaxKeyLength = 128;
    private const string PinName = "piece of an unfinished upload";

    /// <summary>A piece must outlast the pinning of the root that relies on it.</summary>
    private static readonly TimeSpan MinRemainingLife = TimeSpan.FromHours(6);

    /// <summary>Lists the pieces of one upload that a root may rely on, the oldest first.</summary>
    public List<PinningRequest> ListUsable(StateSnapshot snapshot, PinScope scope, string upload) => upload.Length == 0 ? [] :
    [
        .. snapshot.Requests.ListChildren(GetParent(scope, upload)).Where(piece =>
            snapshot.Find(piece.HeldCid) is not null && UploadPiece.GetExpiry(piece) > timeProvider.GetUtcNow() + MinRemainingLife),
    ];

    /// <summary>Adds a piece. Of the options of its upload it gets only the factors.</summary>
    /// <exception cref="ClusterException">It does not fit the sender's limits, or could not be listed later.</exception>
    public async Task AddAsync(PinScope scope, string upload, Pin uploaded, long size, CancellationToken cancellationToken)
    {
        var parent = GetParent(scope, upload);
        var present = List(scope, upload: string.Empty);
        if (present.Exists(piece => piece.Cid == uploaded.Cid))
            return;
        if (present.Count >= MaxPieces)
            throw DeltaErrors.NeedsFullUpload($"unfinished uploads have reached their limit of {MaxPieces} pieces");
        if (uploaded.Allocations?.Any(consensus.IsTrusted) != true)
            throw DeltaErrors.NeedsFullUpload("only untrusted peers would hold the pieces");

        var piece = new PinningRequest
        {
            Id = pins.Requests.CreateId(),
            Cid = uploaded.Cid,
            Name = PinName,
            Meta = UploadPiece.CreateMark(size),
            Replication = uploaded.Options.Replication.WithDefaults(planner.DefaultReplication),
            Parent = parent,
        };
        var pin = uploaded with { Options = new() { Name = PinName, Metadata = piece.Meta, Replication = uploaded.Options.Replication } };
        var write = scope.Owner is { } owner
            ? pins.Owned.PlanHidden(owner, piece.Id, pin, parent, size)
            : pins.Requests.Plan(piece, pin, consensus.State.Find(pin.Cid), oldVersion: null);
        await pins.WriteAsync(scope, write, cancellationToken);
    }

    /// <summary>Removes the caller's pieces of one upload, or of all uploads for an empty key, and returns them.</summary>
    public async Task<List<PinningRequest>> DiscardAsync(PinScope scope, string upload, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        var discarded = List(scope, upload);
        if (discarded.Count > 0)
            await pins.WriteAsync(scope, discarded[0].Cid, RequestPlanner.PlanRemoval(discarded), cancellationToken);
        return discarded;
    }

    /// <summary>An administrator's pieces have no charge, so they must not pass to a user with the role pin and the same name.</summary>
    private static string GetSender(PinScope scope) => scope.Owner ?? $"administrator {scope.Author}";

    private static Cid GetParent(PinScope scope, string upload) => upload.Length is > 0 and <= MaxKeyLength
        ? UploadPiece.GetParent(GetSender(scope), upload)
        : throw new ClusterException(ClusterErrorKind.InvalidArgument, $"upload: expected a key of 1 to {MaxKeyLength} characters");

    private List<PinningRequest> List(PinScope scope, string upload)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        var requests = snapshot.Requests;
        return [.. upload.Length == 0 ? requests.ListPieces(GetSender(scope)) : requests.ListChildren(GetParent(scope, upload))];
    }
}
