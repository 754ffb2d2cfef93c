using Cluster.Model;
using Google.Protobuf;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The calls that make versions of folders.
internal sealed partial class NameScenario
{
    private static async Task<Api.ListFolderVersionsResponse> ListVersionsAsync(PeerProcess peer, Party party, string folder) =>
        await new Api.FolderService.FolderServiceClient(peer.Channel).ListFolderVersionsAsync(new() { Folder = folder }, party.Headers);

    /// <summary>Adds a directory, and gives it a history by setting a limit. The highest limit is never reached.</summary>
    private async Task CreateFolderAsync(PeerProcess peer, Party party, string folder)
    {
        var content = PickContent();
        var options = PickOptions() with { Name = folder, ExpireAt = GoTime.Zero };
        await TryAddAsync(peer, party, content, options, "new folders");
        var request = new Api.UpdateFolderRequest { Folder = folder, KeepVersions = _random.Pick([1, 2, 100]) };
        var response = await new Api.FolderService.FolderServiceClient(peer.Channel).UpdateFolderAsync(request, party.Headers);
        cluster.Note("limits", $"{party} keeps {request.KeepVersions} versions of {folder}");
        _oracle.SetLimit(new(party.Owner, folder), request.KeepVersions);
        NoteVersion(party, folder, response.Folder.Heads[0], content, ToTerms(options));
    }

    private Task AddVersionAsync(PeerProcess peer, Party party, string folder) => AddVersionAsync(peer, party, folder, PickOptions());

    private async Task AddVersionAsync(PeerProcess peer, Party party, string folder, PinOptions options)
    {
        var content = PickContent();
        if (await TryAddAsync(peer, party, content, options with { Name = folder }, "added versions"))
            NoteVersion(party, folder, (await ListVersionsAsync(peer, party, folder)).Folder.Heads[0], content, ToTerms(options));
    }

    /// <summary>Puts or removes one file. The new version gets at least the options of the one before.</summary>
    private async Task ChangeAsync(PeerProcess peer, Party party, string folder)
    {
        var head = (await ListVersionsAsync(peer, party, folder)).Folder.Heads[0];
        var files = new SortedDictionary<string, string>(_files[FindContent(head.Cid)], StringComparer.Ordinal);
        var (path, text) = _random.Pick([("a", "x"), ("a", "y"), ("b", "x")]);
        Api.FolderStep step = files.Remove(path, out var before) && before == text
            ? new() { Remove = new() { Path = path } }
            : new() { Put = new() { Path = path, Data = ByteString.CopyFromUtf8(files[path] = text) } };
        var content = _files.Single(each => each.Value.SequenceEqual(files)).Key;

        var request = new Api.ChangeFolderRequest { Folder = folder, Steps = { step }, Unpin = _random.OneIn(4) };
        var isPinned = IsSure(party, head);
        foreach (var wish in request.Unpin ? _oracle.ListVersion(party, head.Id) : [])
            wish.HasEnded = true;
        var call = $"{party} changes {folder} from {FindContent(head.Cid)} to {content}{(request.Unpin ? " with --unpin" : "")}";
        var gateway = new SimGateway(peer, party.Caller);
        if (await TryAsync("folder changes", call, () => gateway.ChangeFolderAsync(request), isPinned) is { } response)
            NoteVersion(party, folder, response.Version, content, _oracle.GetTerms(party, head.Id));
        else if (_isSplit)
            _oracle.ForgetHead(party, folder);
    }

    /// <summary>Returns to any pinned version, whose options the new one gets at least.</summary>
    private async Task RollBackAsync(PeerProcess peer, Party party, string folder)
    {
        var history = await ListVersionsAsync(peer, party, folder);
        if (_random.PickOrNull(history.Versions.Where(version => IsSure(party, version))) is not { } target)
        {
            await MergeAsync(peer, party, folder);
            return;
        }

        var request = new Api.RollBackFolderRequest { Folder = folder, Version = target.Id };
        var client = new Api.FolderService.FolderServiceClient(peer.Channel);
        var text = $"{party} rolls {folder} back to {FindContent(target.Cid)}";
        if (await TryAsync("rollbacks", text, () => client.RollBackFolderAsync(request, party.Headers).ResponseAsync, true) is not { } done)
            return;
        Keep(party, history.Folder.Heads.Where(head => head.Cid != target.Cid).Select(head => head.Id));
        NoteVersion(party, folder, done.Version, FindContent(target.Cid), _oracle.GetTerms(party, target.Id));
    }

    /// <summary>Merges the heads. Check 34 judges which files the result must have.</summary>
    private async Task MergeAsync(PeerProcess peer, Party party, string folder)
    {
        var heads = (await ListVersionsAsync(peer, party, folder)).Folder.Heads;
        if (heads.Count == 1)
            return;
        var request = new Api.MergeFolderRequest { Folder = folder, Prefer = _random.Pick([.. heads]).Id };
        var text = $"{party} merges {string.Join(" and ", heads.Select(head => FindContent(head.Cid)))} in {folder}";
        if (await TryAsync("merges", text, () => new SimGateway(peer, party.Caller).MergeFolderAsync(request), true) is not { } merged)
            return;
        Keep(party, heads.Select(head => head.Id).Except([request.Prefer]));
        var terms = heads.Select(head => _oracle.GetTerms(party, head.Id)).Aggregate(Terms.Min);
        NoteVersion(party, folder, merged.Version, FindContent(merged.Version.Cid), terms);
    }

    /// <summary>Returns whether a version is wanted for longer than a call takes.</summary>
    private bool IsSure(Party party, Api.FolderVersion version) => _oracle.Standing.Intersect(_oracle.ListVersion(party, version.Id))
        .Any(wish => wish.Terms.Until > cluster.Scheduler.Now + TimeSpan.FromSeconds(10));

    private void Keep(Party party, IEnumerable<string> versions)
    {
        foreach (var wish in versions.SelectMany(id => _oracle.ListVersion(party, id)))
            wish.IsKept = true;
    }

    private void NoteVersion(Party party, string folder, Api.FolderVersion version, Content content, Terms terms)
    {
        if (version.Cid != content.CidText)
            cluster.Fail($"check 41: the newest version of {folder} of {party} is {FindContent(version.Cid)}, and not {content}");
        _oracle.AddVersion(new(party, content, terms) { Folder = folder, Version = version.Id, Name = folder });
    }
}
