using System.Text.Json;
using Cluster.CommandLine;
using Cluster.Ctl.Output;
using Cluster.RestClient;

namespace Cluster.Ctl.Commands;

/// <summary><c>scrub</c>.</summary>
internal static class ScrubCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    public static Command Command { get; } = new("scrub", "Hash the stored blocks now, and heal damaged copies")
    {
        Description = """
            Reads and hashes every block of one pin, or of all pins, on the peers that
            hold them. Missing and corrupt blocks are replaced with those of other peers.

            The peers continue if this command is interrupted or if they restart. Use
            --attach to wait for them again. The exit code is 1 if a copy stays damaged
            or a peer could not be checked.

            Example:
              ipfs-cluster-ctl scrub --peer peer3

            """,
        Arguments = "[CID]",
        Options =
        [
            Option.Text("check only the peer with this name or ID", "peer"),
            Option.Boolean("wait for the running checks and start none", "attach"),
        ],
        Action = CtlContext.Command(RunAsync),
    };

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.Count > 1)
            throw new CommandException("parsing arguments", "give one CID, or none for all pins");
        var target = "/scrub?cid=";
        if (invocation.Arguments is [var cid])
            target += StatusCommands.ParseCid(cid, "parsing cid");
        if (invocation.Text("peer") is { Length: > 0 } name)
            target += $"&peer={await PeerNames.ResolveAsync(context, name, cancellationToken)}";
        var peers = await WaitAsync(invocation, context, target, cancellationToken);
        if (context.Json)
        {
            foreach (var peer in peers)
                await JsonOutput.WriteAsync(invocation.Output, peer);
        }
        else
        {
            var names = await PeerNames.ReadAsync(context, cancellationToken);
            foreach (var peer in peers)
                await invocation.Output.WriteAsync($"{names.GetName(GetId(peer))}: {Describe(peer)}\n");
        }

        var (damaged, failed) = (peers.Sum(peer => peer.GetNumber("damaged")), peers.Count(IsUnchecked));
        if (damaged > 0 || failed > 0)
            throw new CommandException("scrubbing", $"copies that stay damaged: {damaged}; peers that were not checked: {failed}");
    }

    private static async Task<List<JsonElement>> WaitAsync(
        Invocation invocation, CtlContext context, string target, CancellationToken cancellationToken)
    {
        using var bar = ProgressBar.Create(invocation, context);
        var peers = await RequestAsync(invocation.Boolean("attach") ? "GET" : "POST");

        // A peer that missed the start, or that leaves the peerset, must not appear to have finished.
        var started = peers.Where(peer => !HasFailed(peer) || peer.GetNumber("remaining") > 0).Select(GetId).ToHashSet();
        while (peers.Any(IsRunning))
        {
            bar.Report(Sum("copies") - Sum("remaining"), Sum("copies"), Sum("bytes") - Sum("remaining_bytes"), Sum("bytes"));
            await Task.Delay(PollInterval, context.Clock, cancellationToken);
            var latest = (await RequestAsync("GET")).ToDictionary(GetId);
            started.IntersectWith(latest.Keys);
            peers = [.. peers.Select(peer => started.Contains(GetId(peer)) ? latest[GetId(peer)] : peer)];
        }

        return peers;

        long Sum(string name) => peers.Sum(peer => peer.GetNumber(name));

        bool IsRunning(JsonElement peer) => started.Contains(GetId(peer)) && peer.GetNumber("remaining") > 0 && !HasFailed(peer);

        Task<List<JsonElement>> RequestAsync(string method) =>
            context.Client.ReadAsync(method, target, json => json.Clone().GetItems("peers").ToList(), cancellationToken);
    }

    private static string GetId(JsonElement peer) => peer.GetText("peer");

    private static bool HasFailed(JsonElement peer) => peer.GetText("error").Length > 0;

    private static bool IsUnchecked(JsonElement peer) => HasFailed(peer) || peer.GetNumber("remaining") > 0;

    private static string Describe(JsonElement peer)
    {
        if (IsUnchecked(peer))
            return $"not checked: {(HasFailed(peer) ? peer.GetText("error") : "it is no longer among the peers")}";
        var damaged = peer.GetNumber("damaged");
        var line = $"{peer.GetNumber("copies")} checked ({HumanReadable.Bytes((ulong)peer.GetNumber("bytes"))}), {damaged} damaged";
        return damaged == 0 ? line
            : peer.GetText("damage") is { Length: > 0 } damage ? $"{line}: {damage}"
            : $"{line}; see 'status --filter pin_error'";
    }
}
