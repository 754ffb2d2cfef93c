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
            each peer has, and what they wait for. The size leaves out copies that their
            peer has not measured.

            Example:
              ipfs-cluster-ctl health spare --list

            """,
        Options = [Option.Boolean("List the CIDs", "list")],
        Action = CtlContext.Command(RunAsync),
    };

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new CountSpareCopiesRequest { ListCids = invocation.Boolean("list") };
        var response = await context.Client.CallAsync<CountSpareCopiesResponse>(request, cancellationToken);
        if (context.Json)
            await JsonOutput.WriteAsync(invocation.Output, response);
        else
            await invocation.Output.WriteAsync(Format(response, request.ListCids, GoTime.Now(context.Clock)));
    }

    private static string Format(CountSpareCopiesResponse response, bool listsCids, GoTime now)
    {
        var groups = response.Peers.SelectMany(static peer => peer.Groups, static (peer, group) => (GetName(peer), group)).ToList();
        var unknown = response.Peers.Where(static peer => peer.Error.Length > 0).ToList();
        var text = new StringBuilder();
        if (groups.Count == 0)
            text.Append(unknown.Count == 0 ? "No copies wait for deletion.\n" : "No copies wait for deletion on the counted peers.\n");
        else
            text.Append(listsCids ? FormatCids(groups) : FormatCounts(groups, now));
        foreach (var peer in unknown)
            text.Append(GetName(peer)).Append(TerminalText.Escape($" is not counted: {PeerErrors.Describe(peer.Error)}")).Append('\n');
        return text.ToString();
    }

    // The reason is the point of the command, so it is never shortened to fit the terminal.
    private static string FormatCounts(List<(string Peer, SpareGroup Group)> groups, GoTime now) =>
        new Table(int.MaxValue, new("PEER"), Number("COPIES"), Number("SIZE"), new("OLDEST"), new("REASON")).Format(
            groups.Select(each => (string[])
            [
                each.Peer,
                $"{each.Group.Copies}",
                each.Group.SizeBytes > 0 ? HumanReadable.Bytes((ulong)each.Group.SizeBytes) : "-",
                HumanReadable.Age(GoTime.FromUnix(each.Group.OldestTime.Seconds), now),
                each.Group.Message,
            ]));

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
