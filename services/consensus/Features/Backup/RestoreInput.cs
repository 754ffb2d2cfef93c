using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Transfer;
using Google.Protobuf;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Backup;

/// <summary>The rules that the restore of pins and that of other records share.</summary>
internal static class RestoreInput
{
    /// <summary>Returns the options of a call, or the defaults.</summary>
    /// <exception cref="ClusterException">Their factors are invalid.</exception>
    public static Api.RestoreOptions Check(Api.RestoreOptions? options)
    {
        var given = new ReplicationFactors(options?.MinCopies ?? 0, options?.MaxCopies ?? 0);
        return given != default && given.WithDefaults(new(given.Maximum, given.Minimum)).Validate() is { } wrong
            ? throw new ClusterException(ClusterErrorKind.InvalidArgument, ErrorCause.InvalidReplication, wrong)
            : options ?? new();
    }

    /// <exception cref="ClusterException">The lines are too long, or are not those of an export.</exception>
    public static List<Pin> Parse(ByteString lines)
    {
        try
        {
            return lines.Length <= BackupLimits.MaxLineBytes
                ? BackupLines.Read(lines.Memory)
                : throw new FormatException("they have more than 3 MiB");
        }
        catch (FormatException error)
        {
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"the saved lines cannot be read: {error.Message}", error);
        }
    }

    /// <summary>Returns saved factors with those of the options in their place. A minimum alone leaves a pin on all peers there.</summary>
    public static ReplicationFactors Override(ReplicationFactors saved, Api.RestoreOptions options) =>
        (options.MinCopies, options.MaxCopies) switch
        {
            (0, 0) => saved,
            (-1, _) or (_, -1) => ReplicationFactors.AllPeers,
            (var minimum, 0) => saved.IsAllPeers ? saved : new(minimum, Math.Max(minimum, saved.Maximum)),
            (0, var maximum) => new(saved.Minimum > 0 ? Math.Min(saved.Minimum, maximum) : maximum, maximum),
            var (minimum, maximum) => new(minimum, maximum),
        };

    /// <summary>Returns whether the pinset lacks a request. It does not if the owner has pinned the content again since.</summary>
    /// <param name="snapshot">The pinset.</param>
    /// <param name="request">The saved request.</param>
    /// <param name="savedTogether">The requests of the same backup. They stood side by side, so none has replaced another.</param>
    public static bool Lacks(StateSnapshot snapshot, PinningRequest request, IReadOnlySet<PinningRequestId>? savedTogether = null) =>
        snapshot.Requests.Find(request.Id) is null
        && (request.Owner.Length == 0 || request.IsHidden
            || snapshot.Owned.FindNewest(request.Owner, request.Cid) is not { Failure.Length: 0 } newest
            || newest.Id.Microseconds <= request.Id.Microseconds || savedTogether?.Contains(newest.Id) == true);
}
