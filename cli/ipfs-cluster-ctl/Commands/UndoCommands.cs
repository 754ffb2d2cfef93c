using System.Text.Json;
using Cluster.CommandLine;
using Cluster.Ctl.Output;
using Cluster.Model;
using Cluster.RestClient;

namespace Cluster.Ctl.Commands;

/// <summary><c>pin ls --removed</c>, <c>pin restore</c> and <c>pin purge</c>.</summary>
internal static class UndoCommands
{
    public static Option[] ListOptions { get; } =
    [
        Option.Boolean("list the unpinned items that 'pin restore' can bring back", "removed"),
        Option.Text("with --removed: only those unpinned within this time, such as 10m", "since"),
    ];

    public static Command Restore { get; } = new("restore", "Undo the unpin of an item, or all recent unpins")
    {
        Description = """
            Pins removed items again, with their options and on their former peers.
            'pin ls --removed' takes the same arguments and shows them beforehand.

            The peers keep the content for replicas.unpin_grace. After that it lasts
            until their IPFS daemons collect garbage. Check with 'health copies'.

            Example:
              ipfs-cluster-ctl pin restore --since 30m

            """,
        Arguments = "[CID]",
        Options = [Option.Text("restore all that was unpinned within this time, such as 10m", "since")],
        Action = CtlContext.Command(RestoreAsync),
    };

    public static Command Purge { get; } = new("purge", "Make the unpin of an item final")
    {
        Description = """
            Ends replicas.unpin_grace for an unpinned item, so that garbage collection
            can free its space, and drops it from 'pin ls --removed' on all peers.
            The exit code is 1 if a peer could not do so. Repeat the command then.

            Example:
              ipfs-cluster-ctl pin purge bafy...

            """,
        Arguments = "<CID>",
        Action = CtlContext.Command(PurgeAsync),
    };

    public static async Task ListAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (!invocation.Boolean("removed"))
            throw new CommandException("parsing arguments", "--since needs --removed");
        var types = PinTypes.TryParseFilter(invocation.Text("filter"), out var filter) ? filter : PinType.All;
        var target = $"/removed?{GetQuery(invocation)}";
        await foreach (var (item, pin) in context.Client.StreamAsync("GET", target, Read, cancellationToken))
        {
            if ((pin.Type & types) != 0)
                await PrintAsync(invocation, context, item, $"{TextOutput.Pin(pin).TrimEnd()} | Removed: {item.GetText("removed_at")}");
        }
    }

    private static async Task RestoreAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (GetQuery(invocation) is not { Length: > 0 } query)
            throw new CommandException("parsing arguments", "give a CID, or --since with a time such as 10m");
        var restored = 0L;
        await foreach (var (item, pin) in context.Client.StreamAsync("POST", $"/removed/restore?{query}", Read, cancellationToken))
        {
            var reason = item.GetText("skipped");
            restored += reason.Length == 0 ? 1 : 0;
            var result = reason.Length == 0 ? "restored" : $"skipped: {reason}";
            await PrintAsync(invocation, context, item, $"{pin.Cid} | {pin.Options.Name} | {result}");
        }

        if (!context.Json)
            await invocation.Output.WriteAsync($"Pins restored: {restored}\n");
    }

    private static async Task PurgeAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments is not [var cid])
            throw new CommandException("parsing arguments", "give one CID");
        var target = $"/removed/purge?cid={StatusCommands.ParseCid(cid, "parsing cid")}";
        var names = await PeerNames.ReadAsync(context, cancellationToken);
        var failed = 0;
        foreach (var peer in (await context.Client.ReadAsync("POST", target, json => json.Clone(), cancellationToken)).GetItems("peers"))
        {
            var error = peer.GetText("error");
            failed += error.Length > 0 ? 1 : 0;
            var result = error.Length > 0 ? $"not purged: {error}" : peer.GetNumber("purged") > 0 ? "purged" : "kept no content";
            await PrintAsync(invocation, context, peer, $"{names.GetName(peer.GetText("peer"))}: {result}");
        }

        if (failed > 0)
            throw new CommandException("purging", $"peers that may keep the content until their grace ends: {failed}");
    }

    private static string GetQuery(Invocation invocation) => (invocation.Arguments, invocation.Text("since")) switch
    {
        ([], "") => string.Empty,
        ([var cid], "") => $"cid={StatusCommands.ParseCid(cid, "parsing cid")}",
        ([], var since) => GoDuration.TryParse(since, out var age, out _) && age > GoDuration.Zero
            ? $"since={Uri.EscapeDataString(since)}"
            : throw new CommandException("parsing since", $"'{since}' is not a positive time such as 10m or 2h"),
        _ => throw new CommandException("parsing arguments", "give either one CID or --since"),
    };

    private static (JsonElement Item, Pin Pin) Read(JsonElement json) => (json.Clone(), ApiJsonReader.ReadPin(json.GetMember("pin")));

    private static async Task PrintAsync(Invocation invocation, CtlContext context, JsonElement json, string line)
    {
        if (context.Json)
            await JsonOutput.WriteAsync(invocation.Output, json);
        else
            await invocation.Output.WriteAsync(line + "\n");
        await invocation.Output.FlushAsync();
    }
}
