using System.Text.RegularExpressions;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Groups failed copies by peer and cause, in bounded memory. Not thread-safe.</summary>
internal sealed partial class FailureGrouper(int maxCids)
{
    public const int MaxCopies = 10_000;
    public const int StatusMask = (int)(Model.TrackerStatus.PinError | Model.TrackerStatus.UnpinError
        | Model.TrackerStatus.UnexpectedlyUnpinned);

    private const int MaxGroups = 100;
    private const int MaxCauseLength = 500;
    private const string OtherCauses = "other causes";

    private readonly Dictionary<(ByteString Peer, V1.TrackerStatus Status, string Pattern), FailureGroup> _groups = [];
    private int _count;
    private bool _isTruncated;

    /// <returns>False if the limit is passed.</returns>
    public bool TryAdd(V1.GlobalPinInfo pin)
    {
        foreach (var copy in pin.Peers.Where(copy => ((int)copy.Status & StatusMask) != 0))
        {
            _isTruncated = _count == MaxCopies;
            if (_isTruncated)
                break;
            var group = GetGroup(copy);
            _count++;
            if (group.Count++ < maxCids)
                group.Cids.Add(ApiFields.FormatCid(pin.Cid));
            if (copy.Timestamp.ToApi() is { } time && (group.FirstTime is null || time < group.FirstTime))
                group.FirstTime = time;
        }

        return !_isTruncated;
    }

    public ListFailuresResponse Build() =>
        new() { Groups = { _groups.Values.OrderByDescending(group => group.Count) }, Count = _count, Truncated = _isTruncated };

    [GeneratedRegex("[0-9A-Za-z]{32,}|baf[a-z2-7]{5,}|[0-9][0-9.]*")]
    private static partial Regex CidOrNumber();

    private FailureGroup GetGroup(V1.PinInfo copy)
    {
        var cause = copy.Error.Length > MaxCauseLength ? string.Concat(copy.Error.EnumerateRunes().Take(MaxCauseLength)) : copy.Error;
        var key = (copy.Peer, copy.Status, Pattern: CidOrNumber().Replace(cause, "#"));
        if (_groups.Count >= MaxGroups && !_groups.ContainsKey(key))
            key.Pattern = cause = OtherCauses;
        if (_groups.TryGetValue(key, out var group))
            return group;
        return _groups[key] = new FailureGroup
        {
            Peer = new() { Id = ApiFields.FormatPeer(copy.Peer), Name = copy.PeerName },
            Status = Model.TrackerStatuses.ToText((Model.TrackerStatus)copy.Status),
            Cause = cause,
            ErrorCause = OlderPeerErrors.RecognizeStatus(cause).ToName(),
        };
    }
}
