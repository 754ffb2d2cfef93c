using System.Text;
using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Cluster.Model;

namespace Cluster.Ctl.Commands;

/// <summary><c>health spare</c>.</summary>
internal static class HealthSpareCommand
{
    public static Command Command { get; } = new("spare", "Show which copies wait for deletion, and why")
    {
        Description = """
            A copy is spare if its pin was removed or has moved to other peers. Its peer
            deletes it as soon as that is safe. This command shows how many spare copies
            each peer has, what they wait for, and the time or the command that ends the
            wait. It also shows unfinished uploads, the file system of each IPFS daemon,
            and what holds up garbage collection. Times count only while the peer runs,
            except for a grace and for unfinished uploads. The size leaves out copies that
            their peer has not measured.

            Example:
              ipfs-cluster-ctl health spare --list

            """,
        Options = [Option.Boolean("Also list the CIDs", "list")],
        Action = CtlContext.Command(RunAsync),
    };

    /// <summary>Warns of the content that a drain of some peers pins anew or does not move.</summary>
    public static async Task WarnOfDrainAsync(
        Invocation invocation, CtlContext context, string[] peers, CancellationToken cancellationToken)
    {
        const int MaxCids = 20;
        var request = new CountSpareCopiesRequest { ListCids = true };
        var response = await context.CallIfSupportedAsync<CountSpareCopiesResponse>(request, cancellationToken);
        foreach (var (peer, group) in response?.Peers.SelectMany(static peer => peer.Groups, static (peer, group) => (peer, group)) ?? [])
        {
            if (group.Reason == SpareReason.Upload && peers.Contains(group.AwaitedPeer) && IsSilent(group.AwaitedPeer))
            {
                await WarnAsync($"{GetName(peer)} keeps {HumanReadable.Count(group.Copies, "upload")} whose record only the drained peer "
                    + "may have. It pins each as \"recovered upload from ...\", or as a follower waits for your \"pin add\":");
                foreach (var cid in group.Cids.Take(MaxCids))
                    await invocation.Error.PrintLineAsync("  " + TerminalText.Escape(cid));
            }
            else if (group.Reason is SpareReason.Retention or SpareReason.OldBlocks && peers.Contains(peer.Peer.Id))
            {
                await WarnAsync($"the drain moves only listed pins, and {GetName(peer)} keeps more: {TerminalText.Escape(group.Message)}");
            }
        }

        // A sender that answers settles its uploads by itself.
        bool IsSilent(string id) => !response!.Peers.Any(peer => peer.Peer.Id == id && peer.Error.Length == 0);

        Task WarnAsync(string text) => invocation.Error.PrintLineAsync("warning: " + text);
    }

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new CountSpareCopiesRequest { ListCids = invocation.Boolean("list") };
        var response = await context.Client.CallAsync<CountSpareCopiesResponse>(request, cancellationToken);
        if (context.Json)
            await JsonOutput.WriteAsync(invocation.Output, response);
        else
            await invocation.Output.PrintAsync(Format(response, request.ListCids, GoTime.Now(context.Clock)));
    }

    private static string Format(CountSpareCopiesResponse response, bool listsCids, GoTime now)
    {
        var groups = response.Peers.SelectMany(static peer => peer.Groups, static (peer, group) => (GetName(peer), group)).ToList();
        var unknown = response.Peers.Where(static peer => peer.Error.Length > 0).ToList();
        var text = new StringBuilder();

        // The CIDs come first, so that a long list does not push the times and commands off the screen.
        if (listsCids && groups.Exists(static each => each.group.Copies > 0))
            text.Append(FormatCids(groups)).Append('\n');
        if (groups.Count == 0)
            text.Append(unknown.Count == 0 ? "No copies wait for deletion.\n" : "No copies wait for deletion on the counted peers.\n");
        else
            text.Append(FormatCounts(groups, now));
        text.Append(FormatGarbage(response));
        foreach (var peer in unknown)
            text.Append(GetName(peer)).Append(TerminalText.Escape($" is not counted: {PeerErrors.Describe(peer.Error)}")).Append('\n');
        return text.ToString();
    }

    // The reason is the point of the command, so it is never shortened to fit the terminal.
    private static string FormatCounts(List<(string Peer, SpareGroup Group)> groups, GoTime now) =>
        new Table(int.MaxValue, new("PEER"), Number("COPIES"), Number("SIZE"), new("OLDEST"), new("REASON"), new("ENDS")).Format(
            groups.Select(each => (string[])
            [
                each.Peer,
                each.Group.Copies > 0 ? $"{each.Group.Copies}" : "-",
                each.Group.SizeBytes > 0 ? HumanReadable.Bytes((ulong)each.Group.SizeBytes) : "-",
                each.Group.Reason is SpareReason.Leftover or SpareReason.IpfsFiles
                    ? "-"
                    : HumanReadable.Age(GoTime.FromUnix(each.Group.OldestTime.Seconds), now),
                each.Group.Message,
                FormatEnd(each.Group),
            ]));

    private static string FormatEnd(SpareGroup group) => group switch
    {
        { AwaitedCid.Length: > 0 } => $"when the awaited pin has its copies, or if you give it up with: {group.Command}",
        { HasRemainingSeconds: true, Command.Length: > 0 } => $"{FormatRemaining(group)}, or with: {group.Command}",
        { HasRemainingSeconds: true } => FormatRemaining(group),
        _ => group.Command.Length > 0 ? $"with: {group.Command}" : "-",
    };

    private static string FormatRemaining(SpareGroup group) =>
        HumanReadable.Age(GoTime.FromUnix(1 + Math.Clamp(group.RemainingSeconds, 1, int.MaxValue)), GoTime.FromUnix(1));

    private static string FormatGarbage(CountSpareCopiesResponse response) => string.Concat(response.Peers
        .Where(static peer => peer.Garbage is not null).GroupBy(static peer => FormatEnd(peer.Garbage), GetName)
        .Select(static peers => $"The next garbage collection of {string.Join(", ", peers)} comes {TerminalText.Escape(peers.Key)}\n"));

    private static string FormatCids(List<(string Peer, SpareGroup Group)> groups)
    {
        var rows = groups.SelectMany(static each => each.Group.Cids, static (each, cid) => (string[])[cid, each.Peer, each.Group.Message]);
        var unlisted = groups.Sum(static each => each.Group.Copies - each.Group.Cids.Count);
        return new Table(int.MaxValue, new("CID"), new("PEER"), new("REASON")).Format(rows)
            + (unlisted > 0 ? $"{unlisted} more copies are not listed.\n" : "");
    }

    private static Table.Column Number(string title) => new(title) { IsNumber = true };

    private static string GetName(PeerSpareCopies peer) => TextOutput.PeerLabel(peer.Peer.Name, peer.Peer.Id);
}
