using Cluster.Backup;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Backups;

/// <summary>Scrubs the pins of one restore, as <c>scrub CID</c> does. Not thread-safe.</summary>
internal sealed class CopyChecker(BackupSession session)
{
    /// <summary>Most pins are hashed at once, and a restore may name many.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>All pins share this time, because a holder that is down or too old would otherwise delay each of them.</summary>
    private TimeSpan _waitLeft = TimeSpan.FromSeconds(20);

    /// <inheritdoc cref="IRestoreTarget.CheckCopiesAsync"/>
    public async Task<CopyCheck> CheckAsync(Cid pin, bool isRestored, CancellationToken cancellationToken)
    {
        var clock = session.Ctl.Clock;
        var check = await ScrubAsync(pin, cancellationToken);

        // A holder can scrub an uploaded copy only after it has received the pin and its tracker has taken the copy over.
        while (isRestored && check is { Damage: null, Doubt: not null } && _waitLeft > TimeSpan.Zero)
        {
            var started = clock.GetTimestamp();
            await Task.Delay(PollInterval, clock, cancellationToken);
            check = await ScrubAsync(pin, cancellationToken);
            _waitLeft -= clock.GetElapsedTime(started);
        }

        return check;
    }

    private async Task<CopyCheck> ScrubAsync(Cid pin, CancellationToken cancellationToken)
    {
        List<PeerScrub> peers;
        try
        {
            var query = new GetScrubRequest { Cid = pin.ToString() };
            peers = await ScrubCommand.WaitAsync(session.Ctl, query, starts: true, PollInterval, _ => ShowProgress(), cancellationToken);
        }
        catch (ClusterApiException error) when (error.Cause == ErrorCause.NotPinned)
        {
            return new(Doubt: "it is not in the pinset");
        }

        return new(
            Describe(peers.Find(static peer => peer.Damaged > 0), static peer => peer.Damage),
            Describe(peers.Find(ScrubCommand.IsUnchecked), ScrubCommand.DescribeUnchecked),
            peers.Exists(static peer => peer.Healed > 0));

        void ShowProgress() => session.ShowText($"scrubbing {pin}");

        static string? Describe(PeerScrub? peer, Func<PeerScrub, string> reason) => peer is null ? null : $"{peer.Peer}: {reason(peer)}";
    }
}
