using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>Sends the blocks of a piece or a delta to the peers that hold the earlier pieces or the base.</summary>
internal abstract class PartialDagService(ServiceClients peer, AddParameters parameters, ILogger logger)
    : ClusterDagService(peer, parameters, logger)
{
    private BlockStreamer? _destinations;

    /// <summary>The peers to choose if the upload has no piece and no base yet.</summary>
    public IEnumerable<ByteString> FirstPeers { get; init; } = [];

    /// <summary>The folder whose holders get the blocks. Unlike a CID, its name stays valid when another change unpins a version.</summary>
    public string Folder { get; init; } = "";

    /// <summary>The base and the pieces, once the first block has arrived.</summary>
    protected DeltaPlan Plan { get; private set; } = new();

    /// <summary>Whether the first block has arrived.</summary>
    protected bool HasBegun => _destinations is not null;

    /// <summary>The streams to the peers, which open with the first block.</summary>
    protected BlockStreamer Destinations => _destinations ?? throw new InvalidOperationException("no block has arrived");

    protected long ReceivedBytes { get; private set; }

    public override ValueTask DisposeAsync()
    {
        Meter?.Release();
        return _destinations?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    /// <summary>Counts a block and sends it.</summary>
    protected async ValueTask SendAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        if (_destinations is null)
        {
            var request = new PlanDeltaRequest { Base = Parameters.Base.ToByteString(), BaseName = Folder, Upload = Parameters.UploadKey };
            request.Run = Parameters.Run;
            if (Parameters.Delta == DeltaPart.Root && Roots is [var root, ..])
                request.Root = root.ToByteString();
            Plan = await Sources.PlanAsync(request, cancellationToken);
            PreferredPeers = Plan.PreferredPeers.Count > 0 ? Plan.PreferredPeers : FirstPeers;

            // The caller has not shown yet that it has the root, so whether others keep that must make no difference.
            _destinations = await AllocateAsync(default, cancellationToken);
        }

        ReceivedBytes += block.Data.Length;
        Meter?.Add(0, block.Data.Length);
        await PutAsync(_destinations, block, cancellationToken);
    }
}
