using Cluster.CommandLine;
using Cluster.Ctl.Output;
using Cluster.Model;

namespace Cluster.Ctl.Commands;

/// <summary><c>pin add</c>, <c>rm</c>, <c>update</c> and <c>ls</c>.</summary>
internal static class PinCommands
{
    private static readonly Option[] WaitOptions =
    [
        Option.Boolean("Return only when enough peers have completed the change", "wait", "w"),
        Option.Integer("Peers that --wait needs, instead of the pin's minimum (all for an unpin)", "wait-limit", "wl"),
        Option.Duration("End --wait with exit code 62 after this time, such as 90 or 5m; 0: never", "wait-timeout", "wt") with { DefaultsToSeconds = true },
    ];

    private static readonly Command Add = new("add", "Keep content that is already in IPFS")
    {
        Description = HelpTexts.PinAdd,
        Arguments = "<CID|Path>",
        MaxArguments = 1,
        Options =
        [
            Option.Integer("Number of copies: both --rmin and --rmax", "replication", "r"),
            Option.Integer("Fewest copies to accept; -1: all peers, 0: as configured", "replication-min", "rmin"),
            Option.Integer("Copies to aim for; -1: all peers, 0: as configured", "replication-max", "rmax"),
            Option.Text("Names or IDs of the peers to prefer, with commas", "allocations", "allocs"),
            .. PinOptionArguments.RuleOptions,
            Option.Text("Name of the pin, shown in lists", "name", "n"),
            Option.Text("recursive keeps all blocks, direct only the root", "mode") with { Default = "recursive" },
            Option.Text("Remove the pin after this time, such as 72h", "expire-in"),
            Option.Texts("Attach KEY=VALUE to the pin; repeat for more", "metadata"),
            Option.Boolean("Print the pin instead of its status, which saves a second", "no-status", "ns"),
            .. WaitOptions,
            BulkPinCommands.From,
            BulkPinCommands.Format,
        ],
        Action = CtlContext.Command(async (invocation, session, cancel) =>
        {
            var both = invocation.Integer("replication");
            var options = new PinOptions
            {
                Replication = both != 0 ? new(both, both) : new(invocation.Integer("replication-min"), invocation.Integer("replication-max")),
                UserAllocations = await PinOptionArguments.ResolveAllocationsAsync(invocation, session, cancel),
                Name = invocation.Text("name"),
                Mode = await PinOptionArguments.ParseModeAsync(invocation),
                ExpireAt = PinOptionArguments.ParseExpiry(invocation, session),
                Metadata = PinOptionArguments.ParseMetadata(invocation),
            };
            if (invocation.IsGiven("from") || invocation.IsGiven("format"))
            {
                await BulkPinCommands.AddAsync(invocation, session, options, cancel);
                return;
            }

            var path = CidArgument.ParsePath(invocation.Argument(0));
            options = options with { Replication = await PinOptionArguments.CompleteFactorsAsync(options.Replication, session, cancel) };
            var pin = await PinAsync(invocation, session, path, options, cancel);
            await PinOptionArguments.NoteUnusedPeersAsync(invocation, options, pin.Allocations);
            await PinOptionArguments.NoteRequestsAsync(invocation, options, pin.Options);
            await PrintResultAsync(invocation, session, pin, TrackerStatus.Pinned, cancel);
        }),
    };

    private static readonly Command Remove = new("rm", "Stop keeping content")
    {
        Description = HelpTexts.PinRemove,
        Arguments = "<CID|Path>",
        MaxArguments = 1,
        Options =
        [
            Option.Boolean("Print the pin instead of its status, which saves a second", "no-status", "ns"),
            .. WaitOptions,
            BulkPinCommands.From,
            BulkPinCommands.Format,
            Option.Boolean("Also unpin it for the users, sites and folders that have it too", "force"),
            Option.Text("Remove only the pin of this `USER`; content that others keep stays", "owner"),
        ],
        Action = CtlContext.Command(async (invocation, session, cancel) =>
        {
            if (invocation.IsGiven("from") || invocation.IsGiven("format"))
            {
                await BulkPinCommands.RemoveAsync(invocation, session, cancel);
                return;
            }

            var path = CidArgument.ParsePath(invocation.Argument(0));
            if (OwnerOption.Read(invocation) is { Length: > 0 } owner)
            {
                await BulkPinCommands.RemoveOneAsync(invocation, session, path, owner, cancel);
                return;
            }

            var (pin, owners, remaining) = await session.Client.UnpinPathAsync(path, cancel, invocation.Boolean("force"));
            await OwnerOption.NoteLossAsync(invocation, owners);
            await OwnerOption.NoteRemainingAsync(invocation, remaining is null ? [] : [remaining]);
            await PrintResultAsync(invocation, session, pin, remaining is null ? TrackerStatus.Unpinned : null, cancel);
        }),
    };

    private static readonly Command Update = new("update", "Pin a new version on the peers of the old one")
    {
        Description = HelpTexts.PinUpdate,
        Arguments = "<existing-CID> <new-CID|Path>",
        MaxArguments = 2,
        Options =
        [
            Option.Text("Name of the new pin, instead of the old name", "name", "n"),
            Option.Text("Remove the pin after this time, such as 72h", "expire-in"),
            Option.Boolean("Print the pin instead of its status, which saves a second", "no-status", "ns"),
            .. WaitOptions,
        ],
        Action = CtlContext.Command(async (invocation, session, cancel) =>
        {
            if (invocation.Arguments.Count < 2)
                throw new CommandException(string.Empty, "give two CIDs: that of the pinned version, and then that of the new one.");
            var options = new PinOptions
            {
                PinUpdate = await CidArgument.ResolveAsync(invocation, invocation.Argument(0), cancel),
                Name = invocation.Text("name"),
                ExpireAt = PinOptionArguments.ParseExpiry(invocation, session),
            };
            var pin = await PinAsync(invocation, session, CidArgument.ParsePath(invocation.Argument(1)), options, cancel);
            await PrintResultAsync(invocation, session, pin, TrackerStatus.Pinned, cancel);
        }),
    };

    private static readonly Command List = new("ls", "Show the pins with their options and allocations")
    {
        Description = HelpTexts.PinList,
        Arguments = "[CID]",
        MaxArguments = 1,
        Options = [Option.Text("Types of pins to show, with commas", "filter") with { Default = "all" }, .. UndoCommands.ListOptions, .. PinSearchCommand.Options],
        Action = CtlContext.Command(async (invocation, session, cancel) =>
        {
            var searches = PinSearchCommand.IsRequested(invocation);
            if (invocation.Boolean("removed"))
            {
                await UndoCommands.ListAsync(invocation, session, cancel);
                return;
            }

            if (invocation.Argument(0) is { Length: > 0 } text)
            {
                var found = await session.Client.AllocationAsync(await CidArgument.ResolveAsync(invocation, text, cancel), cancel);
                await PrintPinAsync(invocation, session, found, cancel);
                await new FailedPinNotes(invocation, session).WriteAsync([found], cancel);
                return;
            }

            // A list without any known name lists everything.
            if (!PinTypes.TryParseFilter(invocation.Text("filter"), out var filter))
            {
                filter = PinType.All;
                await invocation.NoteAsync("--filter names no type of pin, so all are listed. To filter by state, use --status.");
            }

            var pins = searches ? PinSearchCommand.SearchAsync(invocation, session, filter, cancel) : session.Client.AllocationsAsync(filter, cancel);
            if (session.GetTableWidth(invocation) is { } width)
            {
                await new PinTables(session, invocation.Output, width).WritePinsAsync(pins, cancel);
                return;
            }

            var (notes, page) = (new FailedPinNotes(invocation, session), new List<Pin>());
            await foreach (var pin in pins)
            {
                await PrintPinAsync(invocation, session, pin, cancel, invocation.Text("owner"));
                page.Add(pin);
                if (page.Count < PinTables.PageSize)
                    continue;
                await notes.WriteAsync(page, cancel);
                page.Clear();
            }

            await notes.WriteAsync(page, cancel);
        }),
    };

    public static Command Group { get; } = new("pin", "Change and list what the cluster keeps")
    {
        Subcommands = [Add, Remove, Update, List, PlacementCommands.Move, UndoCommands.Restore, UndoCommands.Purge],
    };

    /// <summary>The goal is null if the status will not change, so that there is nothing to wait for.</summary>
    private static async Task PrintResultAsync(
        Invocation invocation, CtlContext session, Pin pin, TrackerStatus? goal, CancellationToken cancel)
    {
        GlobalPinInfo? status = null;
        if (invocation.Boolean("wait") && goal is { } target)
        {
            var limit = invocation.IsGiven("wait-limit") ? invocation.Integer("wait-limit")
                : target == TrackerStatus.Pinned ? pin.Options.Replication.Minimum
                : 0;
            status = await PinStatusWaiter.ForAsync(session, pin.Cid, target, limit, WaitTimeout.Get(invocation), cancel);
        }

        if (invocation.Boolean("no-status"))
        {
            await PrintPinAsync(invocation, session, pin, cancel);
            return;
        }

        if (status is null)
        {
            // As in v1.1.6: scripts rely on a status one second after the pin.
            using var pause = new PeriodicTimer(TimeSpan.FromSeconds(1), session.Clock);
            await pause.WaitForNextTickAsync(cancel);
            status = await session.Client.StatusAsync(pin.Cid, local: false, cancel);
        }

        await StatusCommands.PrintAsync(invocation, session, status, cancel);
    }

    private static async Task PrintPinAsync(Invocation invocation, CtlContext session, Pin pin, CancellationToken cancel, string owner = "")
    {
        if (session.GetTableWidth(invocation) is { } width)
        {
            await new PinTables(session, invocation.Output, width).WritePinAsync(pin, cancel);
            return;
        }

        if (session.Json)
        {
            // "pin rm --from" reads the owner, and then leaves the pins of others alone.
            await JsonOutput.WriteAsync(invocation.Output, pin, (output, value) => ApiJsonWriter.WriteOwned(output, value, owner));
            return;
        }

        await invocation.Output.WriteAsync(TextOutput.Pin(pin));
        await invocation.Output.FlushAsync(cancel);
    }

    private static async Task<Pin> PinAsync(
        Invocation invocation, CtlContext context, string path, PinOptions options, CancellationToken cancellationToken)
    {
        List<Contracts.Api.V1.ExistingPin> existing = [];
        var pin = await context.Client.PinPathAsync(path, options, cancellationToken, existing.Add);
        await PinOptionArguments.NoteExistingAsync(invocation, existing);
        return pin;
    }
}
