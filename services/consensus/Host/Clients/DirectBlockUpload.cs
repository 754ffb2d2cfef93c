using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.IpfsUploads;
using Grpc.Core;
using KuboRpc;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Clients;

/// <summary>Stores blocks of other peers in the IPFS daemon without the connector between: each byte would be copied and framed twice more.</summary>
internal sealed class DirectBlockUpload(LocalIpfsDaemon daemon)
{
    /// <summary>Stores blocks; returns false, with none read, if the IPFS daemon cannot be reached from here.</summary>
    /// <exception cref="ClusterException">The IPFS daemon failed.</exception>
    internal async Task<bool> TryPutAsync(
        IAsyncEnumerable<IReadOnlyList<V1.Block>> blocks, Func<V1.UploadEnd?> getEnd, Action<long> written, CancellationToken cancellationToken)
    {
        if (!await daemon.CanImportAsync(cancellationToken))
            return false;
        try
        {
            written(await daemon.ImportAsync(ReadAsync(cancellationToken), getEnd, cancellationToken));
            return true;

            async IAsyncEnumerable<KuboBlock> ReadAsync([EnumeratorCancellation] CancellationToken stopped)
            {
                await foreach (var bunch in blocks.WithCancellation(stopped))
                {
                    foreach (var block in bunch)
                        yield return new KuboBlock(block.Cid.ToCid(), block.Data.Memory);
                }
            }
        }
        catch (RpcException e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw GrpcErrors.ToCluster(e, "connector");
        }
        catch (KuboException e)
        {
            throw new ClusterException(
                e switch
                {
                    KuboUnreachableException or KuboTimeoutException => ClusterErrorKind.Unavailable,
                    EmptyBlockStreamException => ClusterErrorKind.InvalidArgument,
                    _ => ClusterErrorKind.Internal,
                },
                KuboCauses.Get(e),
                e.Message,
                e);
        }
    }
}
