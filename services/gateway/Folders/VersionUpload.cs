using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Folders;

/// <summary>Sends the new blocks of a version to the holders of its base, pins its root, and waits until that has its copies.</summary>
internal sealed class VersionUpload(ServiceClients peer, FolderBase start, StageVersionRequest request, ILogger logger)
    : ClusterDagService(peer, new() { Options = start.Options.ToModel() }, logger)
{
    private readonly FolderCalls _calls = new(peer);
    private BlockStreamer? _destinations;

    public override async ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        PreferredPeers = start.Holders;

        // The root is left out, because whether other users keep it must make no difference.
        _destinations ??= await AllocateAsync(default, cancellationToken);
        request.Size += block.Data.Length;
        await PutAsync(_destinations, block, cancellationToken);
    }

    public override async ValueTask FinishAsync(CancellationToken cancellationToken)
    {
        var root = request.Version.Root.ToCid();

        // An import that pins the root would hang on a peer that lacks the base.
        await _destinations!.FinishAsync([root], UploadPinning.Blocks, cancellationToken);
        var pin = CreatePin(root, Parameters.Options, PinType.Data, Model.PinDepth.Recursive, default, Allocations);
        var sources = new ConfirmUploadRequest { Base = start.Cid, Run = request.Run };
        await CommitAsync(_destinations, pin, sources, StageAsync, isAnchored: true, cancellationToken);
    }

    public override ValueTask DisposeAsync() => _destinations?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>It cannot be cancelled, because only the response tells whether there is a pin to take back.</summary>
    private async Task StageAsync(Pin pin, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        request.Allocations.Add(pin.Allocations);
        request.Version.IsStaged = (await _calls.StageAsync(request, CancellationToken.None)).IsStaged;
    }
}
