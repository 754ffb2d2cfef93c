using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Folders;
using Ipld;
using Microsoft.Extensions.Logging;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Puts the root of a delta at a path of a folder, as one change. The blocks stream to the holders first, and the turn is taken only when
/// all have arrived, so a slow push holds up no other change. It then builds on whichever version is the newest.
/// </summary>
internal sealed class PushProducer(ServiceClients peer, AddParameters parameters, PushParameters push, ILogger logger) : IBlockProducer
{
    private readonly ReceivedDelta _received = new(new(peer, logger));
    private readonly PushedDirectories _directories = new();
    private readonly DeltaSources _sources = new(peer, logger);
    private readonly FolderCalls _calls = new(peer);
    private readonly FolderBlocks _blocks = new(peer);
    private readonly VersionWriter _writer = new(peer, logger);

    public UploadSession Session { get; } = new(peer, parameters, logger);

    public IReadOnlyList<Cid> Roots { get; set; } = [];

    /// <summary>The result, once the producer has finished.</summary>
    public Api.ChangeFolderResponse? Change { get; private set; }

    public async ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        _received.Add(block);
        _directories.Add(block, isRoot: Roots.Contains(block.Cid));
        if (!Session.IsOpen)
            _received.Plan = await _sources.OpenAsync(Session, new(), fallback: [], cancellationToken);
        Session.Meter?.Add(0, block.Data.Length);
        await Session.PutAsync(block, cancellationToken);
    }

    public async ValueTask FinishAsync(CancellationToken cancellationToken)
    {
        var pushed = _directories.GetRoot(Roots[0]);
        var start = await _calls.BeginAsync(new() { Folder = push.Folder, Conflicts = push.Conflicts }, cancellationToken);
        var version = new NewVersion
        {
            Id = start.Id,
            Name = start.Name,
            Base = start.Cid,
            ByName = start.ByName,
            Parents = { start.Head.Id },
            Message = push.Message,
            PushSource = push.Source,
            Options = push.HasOwnOptions ? (Session.Parameters.Options with { Base = start.Cid.ToCid() }).ToMessage() : null,
        };
        Change = await FolderInput.RunAsync(
            () => _writer.UseTurnAsync(start, version, async () => await CommitAsync(version, pushed, cancellationToken)));
    }

    public ValueTask DisposeAsync()
    {
        _received.Dispose();
        return Session.DisposeAsync();
    }

    private async Task<Api.ChangeFolderResponse> CommitAsync(NewVersion version, FolderEntry pushed, CancellationToken cancellationToken)
    {
        var earlier = _blocks.Open(version.Base);
        var path = FolderInput.ParsePath(push.Path, "path", mayBeRoot: true);
        var (old, root) = await EditAsync(earlier, path, pushed, cancellationToken);
        version.Root = root.ToByteString();

        // Blocks that are sent again unchanged heal their damaged copies. The plan has a base only if that is sound.
        if (root == earlier && !_received.Plan.Base.IsEmpty)
            return await _calls.CommitAsync(version, cancellationToken);

        // As in any change, a damaged base can supply blocks too, because the holders then hash the whole root.
        _received.Plan.Base = version.Base;
        var used = await _received.FindSourcesAsync(pushed.Cid, replaced: old, cancellationToken);
        var changed = await _directories.ListChangesAsync(_blocks, string.Join('/', path), old, pushed.Cid, cancellationToken);
        version.Paths.Add(FolderPaths.Shorten(changed, VersionWriter.MaxPathsLength));
        foreach (var block in _blocks.ListNew(root))
            await Session.PutAsync(block, cancellationToken);
        version.AddedBytes = Session.Bytes + used.PieceBytes;
        var request = new StageVersionRequest
        {
            Version = version,
            Run = new() { Id = parameters.Run?.Id ?? version.Id, TrustsBase = true },
            Upload = parameters.UploadKey,
            Pieces = { used.Pieces },
        };
        await Session.StoreAsync([root], Coverage.Delta, UploadKind.Unspecified, cancellationToken);
        return await VersionWriter.CommitStoredAsync(Session, request, Session.Bytes, cancellationToken);
    }

    /// <summary>Returns the replaced entry and the new root. A push of the root reads no block, so it can mend any.</summary>
    private async Task<(Cid Old, Cid Root)> EditAsync(Cid earlier, string[] path, FolderEntry pushed, CancellationToken cancellationToken)
    {
        var editor = path.Length == 0 ? null : await FolderEditor.OpenAsync(earlier, _blocks.Fetch, new(), _blocks, cancellationToken);
        var present = editor is null ? new FolderEntry(earlier, 0) : await editor.FindAsync(path, cancellationToken);
        var old = present?.Cid ?? default;

        // A client that has missed the response finds its own directory there.
        if (old != push.Expected && old != pushed.Cid)
            throw FolderInput.CreateConflictError(path, present, "has changed since the push began, so nothing was changed. Push again");
        if (editor is null)
            return (old, pushed.Cid);
        await editor.SetAsync(path, pushed, cancellationToken);
        return (old, await editor.FinishAsync(cancellationToken));
    }
}
