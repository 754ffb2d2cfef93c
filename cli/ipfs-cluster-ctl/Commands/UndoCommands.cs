using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Cluster.Model;
using Google.Protobuf;
using Duration = Google.Protobuf.WellKnownTypes.Duration;

namespace Cluster.Ctl.Commands;

/// <summary><c>pin ls --removed</c>, <c>pin restore</c> and <c>pin purge</c>.</summary>
internal static class UndoCommands
{
    public static Option[] ListOptions { get; } =
    [
        Option.Boolean("list the unpinned items that 'pin restore' can bring back", "removed"),
        Option.Text("only pins made within this time, such as 10m; with --removed, those unpinned", "since"),
    ];

    public static Command Restore { get; } = new("restore", "Undo the unpin of an item, or all recent unpins")
    {
        Description = $"""
            Pins removed items again, with their options and on their former peers.
            'pin ls --removed' takes the same arguments and shows them beforehand.
            With --owner, only the removed pins of that user come back. With the role pin
            you restore what you have removed yourself, as far as your quota allows.
            If a new user has the name of a removed one, the pins of the removed user come
            back under a name such as kim+before-20270109T030000, which 'users ls' shows.

            The peers keep the content for replicas.unpin_grace. After that it lasts
            until their IPFS daemons collect garbage. If no peer shows a copy, the
            pin is listed again all the same, and the exit code is 1.

            {HelpTexts.WhichRestore}

            Examples:
              ipfs-cluster-ctl pin restore --since 30m
              ipfs-cluster-ctl pin restore --since 2h --owner alice

            """,
        Arguments = "[CID]",
        Options =
        [
            Option.Text("restore all that was unpinned within this time, such as 10m", "since"),
            Option.Text("restore only the pins of this `USER`", "owner"),
            Option.Boolean("give the pins of a removed user to a new user of the same name", "adopt-pins"),
        ],
        Action = CtlContext.Command(RestoreAsync),
    };

    public static Command Purge { get; } = new("purge", "Make the unpins of items final")
    {
        Description = """
            Ends replicas.unpin_grace for unpinned items, so that garbage collection
            can free their space, and drops them from 'pin ls --removed' on all peers.
            The exit code is 1 if a peer could not do so. Repeat the command then.

            Example:
              ipfs-cluster-ctl pin purge bafy...

            """,
        Arguments = "<CID>...",
        Action = CtlContext.Command(PurgeAsync),
    };

    public static async Task ListAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var types = PinTypes.TryParseFilter(invocation.Text("filter"), out var filter) ? filter : Model.PinType.All;
        var (cid, maxAge) = await ParseSelectionAsync(invocation, cancellationToken);
        var owner = OwnerOption.Read(invocation);
        if (cid is not null)
        {
            var named = new GetRemovedPinRequest { Cid = cid, Owner = owner };
            await ShowAsync(await context.Client.CallAsync<RemovedPin>(named, cancellationToken));
            return;
        }

        var request = new ListRemovedPinsRequest { MaxAge = maxAge, Owner = owner, PageSize = int.MaxValue };
        do
        {
            var page = await context.Client.CallAsync<ListRemovedPinsResponse>(request, cancellationToken);
            foreach (var removed in page.RemovedPins)
                await ShowAsync(removed);
            request.PageToken = page.NextPageToken;
        }
        while (request.PageToken.Length > 0);

        async Task ShowAsync(RemovedPin removed)
        {
            var pin = ApiPinMapper.ToModel(removed.Pin);
            var time = GoTime.FromUnix(removed.RemoveTime.Seconds, 0);
            var line = TextOutput.Pin(pin, namesZones: invocation.Channels.OutputWidth is not null).TrimEnd();
            var notes = (removed.Pin.Owners.Count > 0 ? $" | Owners: {string.Join(", ", removed.Pin.Owners)}" : "")
                + (removed.StillPinned ? " | Still pinned for others" : "")
                + (removed.SkipReason.Length > 0 ? $" | Skipped by --since: {removed.SkipReason}" : "");
            if ((pin.Type & types) != 0)
                await PrintAsync(invocation, context, removed, $"{line} | Removed: {time}{notes}");
        }
    }

    private static async Task RestoreAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var owner = OwnerOption.Read(invocation);
        var adopts = invocation.Boolean("adopt-pins");
        var results = await ParseSelectionAsync(invocation, cancellationToken) switch
        {
            ({ } cid, _) => AsyncEnumerable.Repeat(
                await context.Client.CallAsync<RemovedPin>(
                    new RestorePinRequest { Cid = cid, Owner = owner, AdoptPins = adopts }, cancellationToken),
                1),
            (_, { } maxAge) => context.Client
                .CallStreamAsync<RestorePinsResponse>(
                    new RestorePinsRequest { MaxAge = maxAge, Owner = owner, AdoptPins = adopts }, cancellationToken)
                .SelectMany(page => page.RemovedPins),
            _ => throw new CommandException("parsing arguments", "give a CID, or --since with a time such as 10m"),
        };
        var restored = 0L;
        var unconfirmed = 0L;
        var overQuota = 0L;
        await foreach (var removed in results)
        {
            restored += removed is { SkipReason: "", ContentUnconfirmed: false } ? 1 : 0;
            unconfirmed += removed.ContentUnconfirmed ? 1 : 0;
            overQuota += removed.OverQuota ? 1 : 0;
            var result = removed.SkipReason.Length > 0 ? $"skipped: {removed.SkipReason}"
                : removed.ContentUnconfirmed ? "listed again, but no peer has shown a copy"
                : "restored";
            await PrintAsync(invocation, context, removed, $"{removed.Pin.Cid} | {removed.Pin.Name} | {result}");
        }

        if (!context.Json)
            await invocation.Output.PrintAsync($"Pins restored: {restored}\n");
        await invocation.Output.FlushAsync(cancellationToken);
        if (overQuota > 0)
            throw new CommandException("restoring", $"pins that exceed your limits: {overQuota}. Unpin others, and run the command again.");
        if (unconfirmed > 0)
        {
            throw new CommandException(
                "restoring",
                $"pins listed again without a copy: {unconfirmed}. The peers keep searching for their content. "
                + "Add again what \"health copies --list\" goes on showing without a copy.");
        }
    }

    private static async Task PurgeAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.Count == 0)
            throw new CommandException("parsing arguments", "give at least one CID");

        // A purge is final, so a mistyped argument stops the command before the first one.
        List<string> cids = [];
        foreach (var argument in invocation.Arguments)
            cids.Add((await CidArgument.ResolveAsync(invocation, argument, cancellationToken)).ToString());
        var names = await PeerNames.ReadAsync(context, cancellationToken);
        if (cids is [var only])
        {
            if (await PurgeOneAsync(only, prefix: "") is > 0 and var peers)
                throw new CommandException("purging", $"peers that may still have the content: {peers}");
            return;
        }

        var failed = 0;
        foreach (var cid in cids.Distinct())
        {
            try
            {
                failed += await PurgeOneAsync(cid, prefix: $"{cid} | ") > 0 ? 1 : 0;
            }
            catch (RestClient.ClusterApiException error) when (error.Error.Code is >= 400 and < 500)
            {
                failed++;
                await invocation.Error.PrintAsync(TerminalText.Escape($"{cid} | not purged: {error.Message}") + "\n");
            }
        }

        if (failed > 0)
            throw new CommandException("purging", $"CIDs whose content may still be kept: {failed}");

        async Task<int> PurgeOneAsync(string cid, string prefix)
        {
            var peers = (await context.Client.CallAsync<PurgePinResponse>(new PurgePinRequest { Cid = cid }, cancellationToken)).Peers;
            foreach (var peer in peers)
            {
                var result = peer.Error.Length > 0 ? $"not purged: {ErrorWording.Simplify(peer.Error)}"
                    : peer.Purged ? "purged" : "kept no content";
                await PrintAsync(invocation, context, peer, $"{prefix}{names.GetName(peer.Peer)}: {result}");
            }

            return peers.Count(static peer => peer.Error.Length > 0);
        }
    }

    private static async Task<(string? Cid, Duration? MaxAge)> ParseSelectionAsync(
        Invocation invocation, CancellationToken cancellationToken) =>
        (invocation.Arguments, invocation.Text("since")) switch
        {
            ([], "") => (null, null),
            ([var cid], "") => ((await CidArgument.ResolveAsync(invocation, cid, cancellationToken)).ToString(), null),
            ([], var since) => GoDuration.TryParseWithDays(since, out var age) && age > GoDuration.Zero
                ? (null, Duration.FromTimeSpan(age.ToTimeSpan()))
                : throw new CommandException("parsing since", $"'{since}' is not a positive time such as 10m or 2h"),
            _ => throw new CommandException("parsing arguments", "give either one CID or --since"),
        };

    private static async Task PrintAsync(Invocation invocation, CtlContext context, IMessage message, string line)
    {
        if (context.Json)
            await JsonOutput.WriteAsync(invocation.Output, message);
        else
            await invocation.Output.WriteAsync(TerminalText.Escape(line) + "\n");
        await invocation.Output.FlushAsync();
    }
}
