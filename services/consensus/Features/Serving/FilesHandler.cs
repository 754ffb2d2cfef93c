using System.Runtime.CompilerServices;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Cluster.Hosting.Clients;
using Grpc.Core;
using Libp2p;
using Libp2p.Transfers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Serving;

/// <summary>Reads files from the local IPFS daemon for the public API of a peer that has no copy. Thread-safe.</summary>
internal sealed class FilesHandler(V1.FileService.FileServiceClient connector, ConnectorLiveness liveness, TimeProvider timeProvider)
{
    public static PeerMethod<V1.HolderRead, V1.HolderPart> Method { get; } = Declare("/cluster-micro/files/1.0.0");

    /// <summary>The protocol of a listing with a query.</summary>
    public static PeerMethod<V1.HolderRead, V1.HolderPart> QueryMethod { get; } = Declare("/cluster-micro/listing/1.0.0");

    public async IAsyncEnumerable<V1.HolderPart> HandleAsync(
        PeerId caller, V1.HolderRead request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var parts = ReadAsync(request, cancellationToken).GetAsyncEnumerator(cancellationToken);
        while (true)
        {
            V1.HolderPart part;
            try
            {
                if (!await parts.MoveNextAsync())
                    yield break;
                part = parts.Current;
            }
            catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
            {
                part = new() { Error = error.ToItemError() };
            }

            yield return part;
        }
    }

    private static PeerMethod<V1.HolderRead, V1.HolderPart> Declare(string protocol) => new()
    {
        Protocol = protocol,
        Request = FrameCodec.Of(V1.HolderRead.Parser),
        Response = FrameCodec.Of(V1.HolderPart.Parser),
        Class = TrafficClass.Waiting,
        Timeout = TransferWatch.DefaultStuckTimeout,
        MaxStreamsPerPeer = 32,
        IsStreaming = true,
    };

    private async IAsyncEnumerable<V1.HolderPart> ReadAsync(
        V1.HolderRead request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (request.Read is not null)
        {
            var parts = liveness.ReadAsync(
                token => connector.ReadFile(request.Read, cancellationToken: token), timeProvider, cancellationToken);
            await foreach (var data in parts)
                yield return new() { Read = data };
        }
        else if (request.List is not null)
        {
            var entries = liveness.ReadAsync(
                token => connector.ListFiles(request.List, cancellationToken: token), timeProvider, cancellationToken);
            await foreach (var entry in entries)
                yield return new() { List = entry };
        }
        else
        {
            var stat = liveness.CallAsync(
                options => connector.StatFileAsync(request.Stat ?? new(), options), timeProvider, cancellationToken);
            yield return new() { Stat = await stat };
        }
    }
}
