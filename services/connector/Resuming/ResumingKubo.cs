using Cluster.Connector.Blocks;
using Cluster.Connector.Healing;
using Cluster.Hosting.Stores;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Resuming;

/// <summary>The steps of a continued fetch as requests to the peer's own Kubo, and as looks into its directory.</summary>
internal sealed class ResumingKubo(KuboClient client, BlockFolder folder, ContentHealer healer, TimeSpan pinTimeout) : IResumingKubo
{
    /// <summary>The client needs this long to see whether Bitswap receives anything.</summary>
    private static readonly TimeSpan MinSearchTime = TimeSpan.FromSeconds(5);

    public long? GetFileSize(Multihash block) => HashChecks.GetFileSize(folder, block);

    public async Task<bool> TryFetchAsync(Cid block, CancellationToken cancellationToken) =>
        await client.TryFetchBlockAsync(block, pinTimeout > MinSearchTime ? pinTimeout : MinSearchTime, cancellationToken) is not null;

    public Task<string?> HealAsync(Cid block, Cid pin, CancellationToken cancellationToken) =>
        healer.HealBlockAsync(block, pin, cancellationToken);

    public Task PutPinnedAsync(KuboBlock node, CancellationToken cancellationToken) => client.PutPinnedAsync(node, cancellationToken);
}
