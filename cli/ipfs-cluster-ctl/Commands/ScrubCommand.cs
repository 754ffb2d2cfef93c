using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Google.Protobuf;

namespace Cluster.Ctl.Commands;

/// <summary><c>scrub</c>.</summary>
internal static class ScrubCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    public static Command Command { get; } = new("scrub", "Hash the stored blocks now, and heal damaged copies")
    {
        Description = $"""
            Reads and hashes every block of one pin, or of all pins, on the peers that
            hold them. Missing and corrupt blocks are replaced with those of other peers.

            The peers continue if this command is interrupted or if they restart. Use
            --attach to wait for them again. The exit code is 1 if a copy stays damaged
            or a peer could not be checked.

            {HelpTexts.WhichRemedy}

            Example:
              ipfs-cluster-ctl scrub --peer peer3

            """,
        Arguments = "[CID]",
        Options =
        [
            Option.Text("check only the peer with this name or ID", "peer"),
            Option.Boolean("wait for the running checks and start none", "attach"),
        ],
        Action = CtlContext.WaitingCommand(RunAsync),
    };

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.Count > 1)
            throw new CommandException("parsing arguments", "give one CID, or none for all pins");
        var query = new GetScrubRequest();
        if (invocation.Arguments is [var cid])
            query.Cid = (await CidArgument.ResolveAsync(invocation, cid, cancellationToken)).ToString();
        if (invocation.Text("peer") is { Length: > 0 } name)
            query.Peer = (await PeerNames.ResolveAsync(context, name, cancellationToken)).ToString();
        using var bar = ProgressBar.Create(invocation, context);
        Dictionary<string, long> passBytes = [];
        var starts = !invocation.Boolean("attach");
        var peers = await WaitAsync(context, query, starts, PollInterval, all => Show(bar, all, passBytes), cancellationToken);
        bar.Clear();
        if (context.Json)
        {
            foreach (var peer in peers)
                await JsonOutput.WriteAsync(invocation.Output, peer);
        }
        else
        {
            var names = await PeerNames.ReadAsync(context, cancellationToken);
            foreach (var peer in peers)
                await invocation.Output.PrintAsync($"{names.GetName(peer.Peer)}: {TerminalText.Escape(Describe(peer))}\n");
        }

        var (damaged, failed) = (peers.Sum(peer => peer.Damaged), peers.Count(IsUnchecked));
        if (damaged > 0 || failed > 0)
            throw new CommandException("scrubbing", $"copies that stay damaged: {damaged}; peers that were not checked: {failed}");
    }

    /// <summary>Shows the peers that have been seen at work. One that has finished keeps the size that its pass had.</summary>
    private static void Show(ProgressBar bar, List<PeerScrub> all, Dictionary<string, long> passBytes)
    {
        foreach (var peer in all.Where(peer => peer.Remaining > 0))
            passBytes[peer.Peer] = peer.PassBytes > 0 ? peer.PassBytes : peer.SizeBytes;
        var peers = all.FindAll(peer => passBytes.ContainsKey(peer.Peer));
        var (copies, bytes) = (peers.Sum(peer => peer.Copies), passBytes.Values.Sum());
        var (doneCopies, doneBytes) = (copies - peers.Sum(peer => peer.Remaining), bytes - peers.Sum(peer => peer.RemainingBytes));
        bar.Report(doneCopies, copies, doneBytes, bytes, secondsLeft: peers.Max(peer => peer.SecondsLeft));
    }

    /// <summary>Starts a scrub or attaches to one, and returns the reports of the peers when all have finished or failed.</summary>
    public static async Task<List<PeerScrub>> WaitAsync(
        CtlContext context,
        GetScrubRequest query,
        bool starts,
        TimeSpan pollInterval,
        Action<List<PeerScrub>> reportProgress,
        CancellationToken cancellationToken)
    {
        var peers = await RequestAsync(starts ? new StartScrubRequest { Cid = query.Cid, Peer = query.Peer } : query);

        // A peer that missed the start, or that leaves the peerset, must not appear to have finished.
        var started = peers.Where(peer => !HasFailed(peer) || peer.Remaining > 0).Select(peer => peer.Peer).ToHashSet();
        while (peers.Any(IsRunning))
        {
            reportProgress(peers);
            await Task.Delay(pollInterval, context.Clock, cancellationToken);
            var latest = (await RequestAsync(query)).ToDictionary(peer => peer.Peer);
            started.IntersectWith(latest.Keys);
            peers = [.. peers.Select(peer => started.Contains(peer.Peer) ? latest[peer.Peer] : peer)];
        }

        return peers;

        bool IsRunning(PeerScrub peer) => started.Contains(peer.Peer) && peer.Remaining > 0 && !HasFailed(peer);

        async Task<List<PeerScrub>> RequestAsync(IMessage request) =>
            [.. (await context.Client.CallAsync<ScrubReport>(request, cancellationToken)).Peers];
    }

    private static bool HasFailed(PeerScrub peer) => peer.Error.Length > 0;

    public static string DescribeUnchecked(PeerScrub peer) =>
        HasFailed(peer) ? peer.Error.ReplaceLineEndings("") : "it has left the cluster or was replaced as a holder meanwhile";

    public static bool IsUnchecked(PeerScrub peer) => HasFailed(peer) || peer.Remaining > 0;

    private static string Describe(PeerScrub peer)
    {
        if (IsUnchecked(peer))
            return $"not checked: {DescribeUnchecked(peer)}";
        var damaged = peer.Damaged;
        var line = $"{peer.Copies} checked ({HumanReadable.Bytes((ulong)peer.SizeBytes)}), ";
        line += (peer.Healed, damaged) switch
        {
            (0, _) => $"{damaged} damaged",
            (_, 0) => $"{peer.Healed} damaged and healed",
            _ => $"{peer.Healed} healed, {damaged} still damaged",
        };
        return damaged == 0 ? line
            : peer.Damage is { Length: > 0 } damage ? $"{line}: {damage}"
            : $"{line}; see 'status --filter pin_error'";
    }
}
