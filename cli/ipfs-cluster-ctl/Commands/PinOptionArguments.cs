using Cluster.CommandLine;
using Cluster.Model;
using Libp2p;
using ExistingPin = Cluster.Contracts.Api.V1.ExistingPin;
using GetOverviewRequest = Cluster.Contracts.Api.V1.GetOverviewRequest;
using Overview = Cluster.Contracts.Api.V1.Overview;

namespace Cluster.Ctl.Commands;

/// <summary>Reads the options of a pin that <c>add</c> and the <c>pin</c> commands share.</summary>
internal static class PinOptionArguments
{
    /// <summary>The options that state a placement rule.</summary>
    public static Option[] RuleOptions { get; } =
    [
        Option.Texts("Keep copies only on peers with this TAG=VALUE; none ends that", "only"),
        Option.Texts("Keep at most one copy for each value of this tag; none ends that", "one-per"),
    ];

    /// <summary>Returns the time that <c>--expire-in</c> names; zero without it.</summary>
    public static GoTime ParseExpiry(Invocation invocation, CtlContext context)
    {
        var text = invocation.Text("expire-in");
        if (text.Length == 0)
            return GoTime.Zero;
        return GoDuration.TryParseWithDays(text, out var within)
            ? GoTime.FromDateTimeOffset(context.Clock.GetLocalNow()).Add(within)
            : throw new CommandException(string.Empty, $"--expire-in cannot be \"{text}\". {UsageAdvice.ForDuration}");
    }

    /// <summary>Returns the entries of <c>--metadata</c> and those of the placement rule; null without any.</summary>
    public static Metadata? ParseMetadata(Invocation invocation)
    {
        var entries = invocation.GetStrings("metadata").Select(entry => entry.Split('=', 2) is [var key, var value]
            ? KeyValuePair.Create(key, value)
            : throw new CommandException(string.Empty, $"--metadata cannot be \"{entry}\". Write KEY=VALUE, and repeat it for more."))
            .ToList();
        if (invocation.IsGiven("only"))
            entries.Add(new(PlacementKeys.Only, string.Join(',', invocation.GetStrings("only"))));
        if (invocation.IsGiven("one-per"))
            entries.Add(new(PlacementKeys.OnePer, string.Join(',', invocation.GetStrings("one-per"))));
        return entries.Count > 0 ? Metadata.From(entries) : null;
    }

    /// <summary>Returns the value of <c>--mode</c>. As in v1.1.6, an unknown one means recursive.</summary>
    public static async Task<PinMode> ParseModeAsync(Invocation invocation)
    {
        var text = invocation.Text("mode");
        if (text is not ("recursive" or "direct" or ""))
            await invocation.NoteAsync($"--mode is recursive or direct, so \"{text}\" is taken as recursive.");
        return PinModes.Parse(text);
    }

    /// <summary>Returns the peers of <c>--allocations</c>; null without any.</summary>
    public static async Task<IReadOnlyList<PeerId>?> ResolveAllocationsAsync(
        Invocation invocation, CtlContext context, CancellationToken cancellationToken) =>
        invocation.Text("allocations").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is [_, ..] texts
            ? await PeerNames.ResolveArgumentsAsync(context, texts, cancellationToken)
            : null;

    /// <summary>Makes a factor work that was given alone. The peer's default for the other one stays if the two go together.</summary>
    public static async Task<ReplicationFactors> CompleteFactorsAsync(
        ReplicationFactors given, CtlContext context, CancellationToken cancellationToken)
    {
        if ((given.Minimum == 0) == (given.Maximum == 0))
            return given;
        var peer = await context.CallIfSupportedAsync<Overview>(new GetOverviewRequest { Brief = true }, cancellationToken);
        return peer is null ? given : given.CompleteWith(new(peer.MinCopies, peer.MaxCopies));
    }

    /// <summary>Tells the user if the pin is stronger than was asked for, which happens while users have requested its content.</summary>
    public static async Task NoteRequestsAsync(Invocation invocation, PinOptions asked, PinOptions pinned)
    {
        const string Reason = "because users have requested this content. Your options apply when their requests end.";
        var (minimum, maximum) = pinned.Replication;
        if (pinned.Replication.Exceed(asked.Replication))
        {
            var copies = pinned.Replication.IsAllPeers ? "a copy on every peer" : $"{minimum} to {maximum} copies";
            await invocation.NoteAsync($"the pin keeps {copies}, more than you asked for, {Reason}");
        }
        else if (asked.HasExpiry && !pinned.HasExpiry && Model.PinningService.MarkCodec.IsIn(pinned.Metadata))
        {
            await invocation.NoteAsync($"the pin does not expire for now, {Reason}");
        }
    }

    /// <summary>Tells the user what pins that existed have kept against a write, and what they have lost by it.</summary>
    public static async Task NoteExistingAsync(Invocation invocation, IEnumerable<ExistingPin> pins)
    {
        foreach (var note in pins.SelectMany(Contracts.ExistingPins.Describe))
            await invocation.NoteAsync(note);
    }

    /// <summary>Tells the user if the pin is not on the peers of <c>--allocations</c>, which are only a preference.</summary>
    public static async Task NoteUnusedPeersAsync(Invocation invocation, PinOptions options, IReadOnlyList<PeerId>? allocations)
    {
        if (options.UserAllocations is not { } wanted)
            return;
        if (allocations is not { Count: > 0 })
        {
            await invocation.NoteAsync("--allocations has no effect on a pin for all peers. Give the number of copies with --rmax.");
        }
        else if (wanted.Except(allocations).Any() && allocations.Except(wanted).Any())
        {
            await invocation.NoteAsync(
                "not all peers of --allocations were chosen, because they are offline, full or unknown, or the content had holders before. "
                + "\"status CID\" shows the holders, and \"pin move\" changes them.");
        }
    }
}
