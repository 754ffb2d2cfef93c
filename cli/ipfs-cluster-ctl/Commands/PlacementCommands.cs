using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Duration = Google.Protobuf.WellKnownTypes.Duration;

namespace Cluster.Ctl.Commands;

/// <summary>The commands that move copies between peers.</summary>
internal static class PlacementCommands
{
    private const string ReadingArguments = "reading the arguments";

    private static readonly Option Wait = Option.Boolean("Wait until the copies have moved; exit 1 if some cannot", "wait", "w");
    private static readonly Option DryRun = Option.Boolean("Only show the work that is left", "dry-run");
    private static readonly Option Cancel = Option.Boolean("Let the peer take copies again", "cancel");
    private static readonly Option List = Option.Boolean("List the drains, maintenances and other jobs in force", "list");

    public static Command Repair { get; } = new("repair", "Replace faulty holders once")
    {
        Description = $"""
            Gives new holders to pins below their minimum because a peer or its IPFS
            daemon is down, a disk is full or a copy is damaged. It does not wait for
            replicas.repair_delay, and works also with disable_repinning.

            {HelpTexts.WhichRemedy}

            Example:
              ipfs-cluster-ctl repair --wait

            """,
        Arguments = " ",
        Options = [DryRun, Wait],
        Action = Run(0, (invocation, jobs, cancellationToken) =>
            GetMode(invocation, "dry-run", "wait") == "dry-run"
                ? jobs.ShowAsync(new GetRepairRequest(), cancellationToken)
                : jobs.StartAsync(new StartRepairRequest(), new GetRepairRequest(), cancellationToken)),
    };

    public static Command Rebalance { get; } = new("rebalance", "Spread the copies over regions and peers")
    {
        Subcommands =
        [
            new("plan", "Show what a rebalance would move, or has left to move")
            {
                Arguments = " ",
                Action = Run(0, (_, jobs, cancellationToken) => jobs.ShowAsync(new GetRebalanceRequest(), cancellationToken)),
            },
            new("start", "Start a rebalance")
            {
                Description = """
                    Puts the copies of each pin into as many regions as possible, then moves copies
                    until every peer's used share of its StorageMax is within five points of the
                    mean. Pins placed with --allocations or "pin move" stay. Repairs go first.

                    Example:
                      ipfs-cluster-ctl rebalance start --wait

                    """,
                Arguments = " ",
                Options = [Wait],
                Action = Run(0, (_, jobs, cancellationToken) =>
                    jobs.StartAsync(new StartRebalanceRequest(), new GetRebalanceRequest(), cancellationToken)),
            },
            new("stop", "Start no further moves of a rebalance")
            {
                Arguments = " ",
                Action = Run(0, (_, jobs, cancellationToken) => jobs.ChangeAsync([new CancelRebalanceRequest()], cancellationToken)),
            },
        ],
    };

    public static Command Drain { get; } = new("drain", "move all copies off peers")
    {
        Description = """
            The peer gets no new copies and keeps serving while others take over its pins.
            After --wait has exited with 0, its machine can be destroyed. The drain goes on
            after restarts, and stays in force until --cancel or "peers rm".
            Name all dead machines in one command, because the remaining peers move nothing
            until they are a majority of those that are not drained.

            Example:
              ipfs-cluster-ctl peers drain peer3 peer4 --wait

            """,
        Arguments = "<peer ID or name>...",
        Options = [Wait, Cancel, DryRun, List],
        Action = Run(int.MaxValue, DrainAsync),
    };

    public static Command Maintenance { get; } = new("maintenance", "let a peer be away for a time without being replaced")
    {
        Description = """
            Fails if the peer holds the last good copy of a pin. Otherwise it gets no new
            copies, and is replaced only for pins that lose another holder as well.

            Example:
              ipfs-cluster-ctl peers maintenance peer3 --for 2h

            """,
        Arguments = "<peer ID or name>",
        Options = [Option.Duration("Length of the maintenance from now, such as 2h", "for"), Cancel, List],
        Action = Run(1, async (invocation, jobs, cancellationToken) =>
        {
            var mode = GetMode(invocation, "cancel", "list");
            if (invocation.IsGiven("for") == (mode is not null))
                throw new CommandException(ReadingArguments, "give one of --for DURATION, --cancel and --list");
            var peer = mode == "list" ? string.Empty : await GetPeerAsync(invocation, cancellationToken);
            await (mode switch
            {
                "list" => jobs.ListAsync(cancellationToken),
                "cancel" => jobs.ChangeAsync([new CancelMaintenanceRequest { Peer = peer }], cancellationToken),
                _ => jobs.ChangeAsync([new StartMaintenanceRequest { Peer = peer, Duration = GetLength(invocation) }], cancellationToken),
            });
        }),
    };

    public static Command Move { get; } = new("move", "Move a pin to other peers")
    {
        Description = """
            The given peers become the only holders; their number must fit the pin's
            replication factors. Former holders leave once all of them have confirmed.

            Example:
              ipfs-cluster-ctl pin move bafy... --to peer1,peer2

            """,
        Arguments = "<CID>",
        Options = [Option.Text("Comma-separated IDs or names of all peers that are to hold the pin", "to"), Wait],
        Action = Run(1, async (invocation, jobs, cancellationToken) =>
        {
            var cid = await CidArgument.ResolveAsync(invocation, invocation.Argument(0), cancellationToken);
            if (!invocation.IsGiven("to"))
                throw new CommandException(ReadingArguments, "name the holders with --to");
            var names = invocation.Text("to").Split(',', StringSplitOptions.TrimEntries);
            var peers = await PeerNames.ResolveAsync(CtlContext.Get(invocation), names, cancellationToken);
            var move = new StartMoveRequest { Cid = cid.ToString(), Peers = { peers.Select(peer => peer.ToString()) } };
            await jobs.StartAsync(move, new GetMoveRequest { Cid = move.Cid }, cancellationToken);
        }),
    };

    /// <summary>Carries out <c>peers rm</c>. Only a terminal gets more output than from v1.1.6.</summary>
    public static async Task RemovePeerAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var peer = (await PeerNames.ResolveArgumentsAsync(context, [invocation.Argument(0)], cancellationToken))[0];
        var removal = context.Client.RemovePeerAsync(peer, cancellationToken, invocation.Boolean("force"));
        var isTerminal = !context.Json && invocation.Channels.IsErrorTerminal;
        var drain = new GetDrainRequest { Peer = peer.ToString() };
        if (isTerminal)
            await new JobRunner(invocation, context).ShowProgressAsync(drain, removal, cancellationToken);
        await removal;
    }

    private static async Task DrainAsync(Invocation invocation, JobRunner jobs, CancellationToken cancellationToken)
    {
        var mode = GetMode(invocation, "wait", "cancel", "dry-run", "list");
        if (mode == "list")
        {
            await jobs.ListAsync(cancellationToken);
            return;
        }

        var names = invocation.Arguments.DefaultIfEmpty(string.Empty);
        var resolved = await PeerNames.ResolveAsync(CtlContext.Get(invocation), names, cancellationToken);
        string[] peers = [.. resolved.Select(peer => peer.ToString())];
        if (mode != "cancel" && CtlContext.Get(invocation) is { Json: false } context)
            await HealthSpareCommand.WarnOfDrainAsync(invocation, context, peers, cancellationToken);
        switch (mode)
        {
            case "cancel":
                await jobs.ChangeAsync(peers.Select(peer => new CancelDrainRequest { Peer = peer }), cancellationToken);
                break;
            case "dry-run":
                foreach (var peer in peers)
                    await jobs.ShowAsync(new GetDrainRequest { Peer = peer }, cancellationToken, peers.Length > 1 ? peer : null);
                break;
            default:
                await jobs.DrainAsync(peers, cancellationToken);
                break;
        }
    }

    private static Duration GetLength(Invocation invocation) => Duration.FromTimeSpan(invocation.Duration("for").ToTimeSpan());

    private static Func<Invocation, CancellationToken, Task<int>> Run(
        int maxArguments, Func<Invocation, JobRunner, CancellationToken, Task> work) =>
        CtlContext.WaitingCommand((invocation, context, cancellationToken) => invocation.Arguments.Count > maxArguments
            ? throw new CommandException(ReadingArguments, $"unexpected \"{invocation.Argument(maxArguments)}\"; see --help")
            : work(invocation, new JobRunner(invocation, context), cancellationToken));

    private static string? GetMode(Invocation invocation, params string[] flags) => Array.FindAll(flags, invocation.Boolean) switch
    {
        [var first, var second, ..] => throw new CommandException(ReadingArguments, $"--{first} and --{second} exclude each other"),
        var given => given.FirstOrDefault(),
    };

    private static async Task<string> GetPeerAsync(Invocation invocation, CancellationToken cancellationToken) =>
        (await PeerNames.ResolveAsync(CtlContext.Get(invocation), invocation.Argument(0), cancellationToken)).ToString();
}
