using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>The pins that a sharded add commits before its root, which must go again if it fails. Not thread-safe.</summary>
internal sealed class ShardJournal(ServiceClients peer, ILogger logger)
{
    private const int MaxConcurrentCalls = 64;

    private readonly List<(Cid Cid, bool IsNew)> _parts = [];

    /// <summary>Notes a shard or cluster DAG before its commit.</summary>
    public async Task AddAsync(Cid part, CancellationToken cancellationToken) =>
        _parts.Add((part, !await IsInPinsetAsync(part, cancellationToken)));

    /// <summary>Checks that all parts are still pinned: until the root is, the end of content with equal shards removes them.</summary>
    public async Task ThrowIfIncompleteAsync(CancellationToken cancellationToken)
    {
        foreach (var chunk in _parts.Chunk(MaxConcurrentCalls))
        {
            if ((await Task.WhenAll(chunk.Select(part => IsInPinsetAsync(part.Cid, cancellationToken)))).Contains(false))
                throw new AddException("a shard was unpinned during the add: add the content again");
        }
    }

    /// <summary>Unpins the parts that this add brought, also after its client has left. Consensus keeps those that a root needs.</summary>
    public async Task RollBackAsync()
    {
        using var deadline = new Deadline(ServiceClients.CallDeadline, peer.Time, CancellationToken.None);
        foreach (var chunk in _parts.Where(static part => part.IsNew).Chunk(MaxConcurrentCalls))
            await Task.WhenAll(chunk.Select(part => UnpinAsync(part.Cid, deadline.Token)));
    }

    private async Task UnpinAsync(Cid part, CancellationToken cancellationToken)
    {
        try
        {
            await peer.CallAsync(new Call { Unpin = new UnpinRequest { Cid = part.ToByteString() } }, cancellationToken);
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException)
        {
            if (error is not RpcException { StatusCode: StatusCode.NotFound })
                GatewayLog.ShardLeft(logger, part, error.Message);
        }
    }

    private async Task<bool> IsInPinsetAsync(Cid part, CancellationToken cancellationToken)
    {
        try
        {
            await peer.CallAsync(new Call { Allocation = new AllocationRequest { Cid = part.ToByteString() } }, cancellationToken);
            return true;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.NotFound)
        {
            return false;
        }
    }
}
