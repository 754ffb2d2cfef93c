using Cluster.CommandLine;
using Cluster.Model;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Ctl.Commands;

/// <summary>
/// Watches whether the base of an add is pinned. The peer keeps its placement rule only for one request, and takes a later request
/// without a base for the first run of a script. Not thread-safe.
/// </summary>
internal sealed class BaseWatch(Invocation invocation, CtlContext context, string earlier)
{
    /// <summary>Whether the base had a placement rule at the last check. Only an administrator sees that.</summary>
    public bool HadRule { get; private set; }

    /// <summary>Whether a check has found that the base is not pinned.</summary>
    public bool IsMissing { get; private set; }

    /// <summary>Tells the user once if the base is not pinned.</summary>
    /// <exception cref="CommandException">It had a rule at an earlier check.</exception>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        if (IsMissing)
            return;
        var isCid = CidArgument.IsContent(earlier);
        Api.ListPinsRequest request = isCid ? new() { Query = $"{CidArgument.Parse(earlier)}" } : new() { Name = earlier };
        if (await context.CallIfSupportedAsync<Api.ListPinsResponse>(request, cancellationToken) is not { } found)
            return;
        var hasRule = found.Pins.Any(static pin => pin.Metadata.Any(PlacementKeys.IsRuleEntry));
        if (HadRule && !hasRule)
        {
            const string Text = "during the upload the base was unpinned or lost its placement rule, so the new version would inherit "
                + "none. Bring the base back with \"pin restore\", or state the rule in the command, and run that again.";
            throw new CommandException("adding", Text);
        }

        (HadRule, IsMissing) = (hasRule, found is { Pins.Count: 0, NextPageToken: "" });

        // A script may read both outputs as one JSON document.
        var named = isCid ? earlier : $"named \"{earlier}\"";
        if (IsMissing && !context.Json)
            await invocation.NoteAsync($"you have no pin {named}, so all of the content counts as new, and no placement rule is inherited");
    }
}
