using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Hosting.PublicApi;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>The contacted peer's side of <c>DeleteFolder</c>. Thread-safe.</summary>
internal sealed class FolderDeleter(FolderFinder finder, EndingCalls endings, PinEditor editor)
{
    private const int MaxWarnings = 20;

    /// <exception cref="ClusterException">There is no such folder, or it has a head that the caller has not seen.</exception>
    public async Task<Api.DeleteFolderResponse> DeleteAsync(
        FolderKey folder, PinScope scope, Api.DeleteFolderRequest request, CancellationToken cancellationToken)
    {
        ApiLimits.ThrowIfTooMany(request.ExpectedHeads.Count, "expected_heads");

        // A pin that another folder needs would otherwise keep the name alive, and would count as a pin of its own that no limit ends.
        foreach (var (cid, heir) in await finder.ReadAsync(snapshot => ListBorrowed(snapshot, folder, scope, request), cancellationToken))
        {
            var edit = new V1.EditPinRequest { Cid = cid.ToByteString(), Options = new() { Name = heir } };
            edit.Fields.Add(V1.EditPinRequest.Types.Field.Name);
            await editor.EditAsync(scope.ForOwner(folder.Owner), edit, cancellationToken);
        }

        var response = new Api.DeleteFolderResponse();
        List<string> warnings = [];
        V1.FolderAnswer answer;
        do
        {
            answer = await endings.CallAsync(folder, scope, new() { Delete = request }, cancellationToken);
            response.VersionCount += answer.DroppedCount;
            warnings.AddRange(answer.Result.Warnings);
        }
        while (answer.Again);

        response.Warnings.Add(warnings.Take(MaxWarnings));
        if (warnings.Count > MaxWarnings)
            response.Warnings.Add($"{warnings.Count - MaxWarnings} more versions stay pinned for other names or users");
        if (await finder.ReadAsync(snapshot => FolderNames.FindNewestPin(snapshot, folder), cancellationToken) is { } other)
            response.Warnings.Add($"pins outside the history have the name too, so it now means {other.Cid}. 'pin ls' lists them");
        return response;
    }

    /// <summary>Lists the pins that have the name of the folder and that another folder needs, each with the name of that one.</summary>
    private static List<(Cid Cid, string Heir)> ListBorrowed(
        StateSnapshot snapshot, FolderKey folder, PinScope scope, Api.DeleteFolderRequest request)
    {
        var history = FolderNames.FindHistory(snapshot, folder) ?? throw ExplainMissing(snapshot, folder, scope);
        RepeatRule.ThrowIfOvertaken(history, request.ExpectedHeads);
        return
        [
            .. from cid in history.Versions.Select(static version => version.Cid).Distinct()
               let heir = snapshot.Folders.ListKeepers(folder.Owner, cid).FirstOrDefault(keeper => keeper.Folder != folder)
               where heir is not null && FolderNames.FindClaim(snapshot, heir)?.Options.Name == folder.Name
               select (cid, heir.Folder.Name),
        ];
    }

    /// <summary>Returns the error for a text that names a version, a path or a CID. For any other, the lookup throws its own.</summary>
    private static ClusterException ExplainMissing(StateSnapshot snapshot, FolderKey folder, PinScope scope)
    {
        OtherOwners.Explain(snapshot, scope, folder.Owner, folder.Name, () => FolderNames.Resolve(snapshot, folder.Owner, folder.Name));
        var advice = "End one version with 'folder forget', or remove a path with 'folder rm'";
        return new(ClusterErrorKind.InvalidArgument, $"\"{folder.Name}\" is not the name of a whole folder. {advice}");
    }
}
