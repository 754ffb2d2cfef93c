using System.Globalization;
using Cluster.Model;
using Cluster.Model.PinningService;

namespace Cluster.Pinset.SystemRecords;

/// <summary>
/// All that the cluster keeps for an upload that has not been acknowledged. Each part is replicated as a hidden request of its own, so
/// that the peers behind a load balancer can add parts without overwriting each other, and so that older peers keep them.
/// </summary>
/// <param name="Key">Its identity.</param>
/// <param name="Sender">Its owner.</param>
/// <param name="Pieces">The requests for the blocks that have been sent, the oldest first.</param>
/// <param name="Bases">The requests that keep an earlier version while the holders complete the root from it.</param>
public sealed record UnfinishedUpload(
    UploadKey Key, UploadSender Sender, IReadOnlyList<PinningRequest> Pieces, IReadOnlyList<PinningRequest> Bases)
{
    /// <summary>The metadata key that makes a piece the <see cref="Opening"/>.</summary>
    public const string TermsKey = "upload-terms";

    /// <summary>The metadata key that the opening piece gets when its upload is finished.</summary>
    public const string ResultKey = "upload-result";

    /// <summary>The metadata key for the creation time of a piece's user, which tells it from a later user of the same name.</summary>
    private const string UserKey = "user-created";

    public IEnumerable<PinningRequest> Parts => Pieces.Concat(Bases);

    /// <summary>The piece without leaves that begins a resumable upload and has its options; null for any other upload.</summary>
    public PinningRequest? Opening => Pieces.FirstOrDefault(IsOpening);

    /// <summary>The pieces without the opening piece.</summary>
    public IEnumerable<PinningRequest> ContentPieces => Pieces.Where(static piece => !IsOpening(piece));

    /// <summary>Whether only an opening piece is left, which tells a client that has missed the last response its result.</summary>
    public bool IsReceipt => Pieces is [var only] && only.Meta.ContainsKey(ResultKey);

    /// <summary>The bytes of the pieces.</summary>
    public long Bytes => ContentPieces.Sum(UploadPiece.GetSize);

    public static bool IsOpening(PinningRequest piece) => piece.Meta.ContainsKey(TermsKey);

    /// <summary>Returns the metadata of a new piece. The user is null if the sender has no key.</summary>
    public static Metadata CreatePieceMetadata(long size, DateTimeOffset date, User? user)
    {
        var mark = UploadPiece.CreateMark(size, date);
        return user is null ? mark : Metadata.From([.. mark, new(UserKey, Identify(user))]);
    }

    /// <summary>Returns whether the user who sent a piece has been removed.</summary>
    public bool IsOrphan(PinningRequest piece, AccessList access)
    {
        var user = access.Users.GetValueOrDefault(Sender.Name);
        return piece.Meta.TryGetValue(UserKey, out var created)
            ? user is null || Identify(user) != created
            : user is null && Sender.IsCharged;
    }

    private static string Identify(User user) => user.Created.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);
}
