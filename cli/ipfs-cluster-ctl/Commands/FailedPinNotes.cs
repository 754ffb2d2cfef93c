using Cluster.CommandLine;
using Cluster.Ctl.Output;
using Cluster.RestClient;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Ctl.Commands;

/// <summary>
/// Tells a user which of its listed pins the cluster no longer keeps, because an administrator has unpinned the content or a fetch has
/// failed, and which earlier versions it still keeps. A terminal shows that in its table. The lines for scripts have no room for it, so
/// there it goes to standard error.
/// </summary>
internal sealed class FailedPinNotes(Invocation invocation, CtlContext context)
{
    // Only a user with the role pin is shown pins that the pinset lacks, so others are spared the requests. Null until the role is known.
    private bool? _isNeeded = context.HasKey && !context.Json && context.GetTableWidth(invocation) is null ? null : false;

    /// <summary>Writes the notes for one page of pins that has been printed.</summary>
    public async Task WriteAsync(IReadOnlyList<Model.Pin> pins, CancellationToken cancellationToken)
    {
        try
        {
            if (pins.Count == 0 || !(_isNeeded ??= await IsOwnerAsync(cancellationToken)))
                return;
            var request = new Api.BatchGetPinStatusesRequest { Cids = { pins.Select(static pin => $"{pin.Cid}") } };
            var response = await context.CallIfSupportedAsync<Api.BatchGetPinStatusesResponse>(request, cancellationToken);
            foreach (var note in (response?.Statuses ?? []).SelectMany(PinTables.ListNotes))
                await invocation.NoteAsync(note);
        }
        catch (ClusterApiException error)
        {
            // The list itself is right, so a script must not fail because these requests have passed its user's rate.
            _isNeeded = false;
            await invocation.NoteAsync($"could not check whether any of these pins has failed: {PeerErrors.Describe(error)}");
        }
    }

    private async Task<bool> IsOwnerAsync(CancellationToken cancellationToken)
    {
        var caller = await context.CallIfSupportedAsync<Api.GetCallerResponse>(new Api.GetCallerRequest(), cancellationToken);
        return caller?.User?.Role == Api.UserRole.Pin;
    }
}
