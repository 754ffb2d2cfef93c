using System.Globalization;
using System.Runtime.CompilerServices;
using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Google.Protobuf.WellKnownTypes;
using Enum = System.Enum;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Ctl.Commands;

/// <summary>The filters of <c>pin ls</c>. The peer applies them, page by page.</summary>
internal static class PinSearchCommand
{
    private const string States = "pinned, pinning, queued, failed, damaged, retained, unreachable or unknown";

    private static readonly string[] Names = ["name", "search", "meta", "peer", "status", "owner", "limit"];
    private static readonly string[] TimeFormats = ["yyyy-MM-dd", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd HH:mm:ss"];

    public static Option[] Options { get; } =
    [
        Option.Text("only pins with this name; 'photos*' for names that begin so", "name"),
        Option.Text("only pins with this text anywhere in the name, in any case", "search"),
        Option.Texts("only pins with this metadata, as key=value or key; can be repeated", "meta"),
        Option.Text("only pins that this peer must hold, by name or ID", "peer"),
        Option.Text($"only pins with a copy that is {States}", "status"),
        Option.Text("only the pins of this user with the role pin", "owner"),
        Option.Integer("only this many pins, the newest first", "limit"),
    ];

    /// <summary>Returns whether the command line has a filter.</summary>
    public static bool IsRequested(Invocation invocation)
    {
        var isRemoved = invocation.Boolean("removed");
        var given = (isRemoved ? Names.Except(["owner"]) : Names.Append("since")).Where(invocation.IsGiven).ToList();
        if (given.Count > 0 && (isRemoved || invocation.Arguments.Count > 0))
            throw new CommandException("parsing arguments", $"--{given[0]} does not go with a CID or --removed");

        // An unset variable of a script must not select all pins.
        if (given.Find(name => name != "meta" && invocation.Text(name).Trim().Length == 0) is { } empty)
            throw new CommandException("parsing arguments", $"--{empty} needs a value");
        return given.Count > 0;
    }

    public static async IAsyncEnumerable<Model.Pin> SearchAsync(
        Invocation invocation, CtlContext context, Model.PinType types, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var left = invocation.IsGiven("limit") ? invocation.Integer("limit") : int.MaxValue;
        if (left <= 0)
            throw new CommandException("parsing limit", "expected a number above 0");
        var request = CreateRequest(invocation, context.Clock.GetUtcNow());
        Model.PinType[] known = [Model.PinType.Data, Model.PinType.Meta, Model.PinType.ClusterDag, Model.PinType.Shard];
        if (types != Model.PinType.All)
            request.Types_.Add(known.Where(type => types.HasFlag(type)).Select(type => (PinType)type.ToMessage()));
        if (invocation.IsGiven("peer"))
            request.Peer = (await PeerNames.ResolveAsync(context, invocation.Text("peer"), cancellationToken)).ToString();
        do
        {
            request.PageSize = left;
            var page = await context.Client.CallAsync<ListPinsResponse>(request, cancellationToken);
            foreach (var pin in page.Pins)
                yield return ApiPinMapper.ToModel(pin);

            left -= page.Pins.Count;
            request.PageToken = page.NextPageToken;
        }
        while (left > 0 && request.PageToken.Length > 0);
    }

    private static ListPinsRequest CreateRequest(Invocation invocation, DateTimeOffset now)
    {
        var name = invocation.Text("name");
        var request = new ListPinsRequest
        {
            Name = name.EndsWith('*') ? "" : name,
            NamePrefix = name.EndsWith('*') ? name[..^1] : "",
            Query = invocation.Text("search"),
            Owner = invocation.Text("owner"),
            States = { invocation.IsGiven("status") ? invocation.Text("status").Split(',').Select(ParseState) : [] },
            Order = invocation.IsGiven("limit") ? PinOrder.Newest : PinOrder.Unspecified,
            StartTime = invocation.IsGiven("since") ? Timestamp.FromDateTimeOffset(ParseSince(invocation.Text("since"), now)) : null,
        };
        foreach (var entry in invocation.GetStrings("meta").Select(entry => entry.Split('=', 2)))
        {
            if (entry.Contains("") || !request.Metadata.TryAdd(entry[0], entry.ElementAtOrDefault(1) ?? ""))
                throw new CommandException("parsing meta", "expected key=value or key, and each key once");
        }

        return request;
    }

    private static PinCopyState ParseState(string text) => Enum.TryParse(text, ignoreCase: true, out PinCopyState state)
        ? state
        : throw new CommandException("parsing status", $"'{text}' is not {States}");

    private static DateTimeOffset ParseSince(string text, DateTimeOffset now)
    {
        if (Model.GoDuration.TryParseWithDays(text, out var age) && age > Model.GoDuration.Zero)
            return now - age.ToTimeSpan();
        return DateTimeOffset.TryParseExact(text, TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out var time)
            ? time
            : throw new CommandException("parsing since", $"'{text}' is neither a time such as 10m or 48h nor a date such as 2026-11-30");
    }
}
