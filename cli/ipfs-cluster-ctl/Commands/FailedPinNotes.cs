using Cluster.CommandLine;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Ctl.Commands;

/// <summary>
/// Tells a user which of its listed pins the cluster no longer keeps, because an administrator has unpinned the content or a fetch has
/// failed. A terminal shows that in its table. The lines for scripts have no room for it, so there it goes to standard error.
/// </summary>
internal sealed class FailedPinNotes(Invocation invocation, CtlContext context, bool isNeeded)
{
    /// <summary>Only a user with the role <c>pin</c> is shown pins that the pinset lacks, so others are spared the requests.</summary>
    public static async Task<FailedPinNotes> CreateAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var caller = context.HasKey && !context.Json && context.GetTableWidth(invocation) is null
            ? await context.CallIfSupportedAsync<Api.GetCallerResponse>(new Api.GetCallerRequest(), cancellationToken)
            : null;
        return new(invocation, context, caller?.User?.Role == Api.UserRole.Pin);
    }

    /// <summary>Writes the notes for one page of pins.</summary>
    public async Task WriteAsync(IReadOnlyList<Model.Pin> pins, CancellationToken cancellationToken)
    {
        if (!isNeeded || pins.Count == 0)
            return;
        var request = new Api.BatchGetPinStatusesRequest { Cids = { pins.Select(static pin => $"{pin.Cid}") } };
        var response = await context.CallIfSupportedAsync<Api.BatchGetPinStatusesResponse>(request, cancellationToken);
        foreach (var status in (response?.Statuses ?? []).Where(static status => status.Error.Length > 0))
            await invocation.NoteAsync($"{status.Cid} is not kept: {status.Error}");
    }
}
