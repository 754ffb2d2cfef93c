using Cluster.Testing.LocalIpfs;

namespace KuboRpc.Tests;

public sealed class DenylistTests
{
    [KuboFact]
    public async Task A_listed_pin_is_found_and_verified_and_is_removed_only_by_the_steps_in_the_error()
    {
        await using var daemon = await IpfsDaemon.StartAsync();
        await using var client = new KuboClient(new KuboOptions { Address = KuboEndpoint.Parse(daemon.ApiMultiaddress) });
        var blocks = BlockStreamTests.Blocks(2, "listed");
        var pinned = blocks[0].Cid;
        var absent = blocks[1].Cid;
        await client.PutBlockAsync(blocks[0]);
        await client.PinAsync(new KuboPinRequest { Cid = pinned });
        Assert.False(await client.IsBlockedAsync(pinned));
        var list = Path.Combine(Directory.CreateDirectory(Path.Combine(daemon.Repository, "denylists")).FullName, "own.deny");
        await File.WriteAllTextAsync(list, $"version: 1\n---\n/ipfs/{pinned}\n/ipfs/{absent}\n");
        await daemon.RestartAsync();
        await Eventually.HoldsAsync(() => client.IsBlockedAsync(absent));

        var other = AnchorBuilder.CreateNode([absent]);
        await client.PutBlockAsync(other);
        Assert.Equal([other.Cid], await client.FindStoredAsync([pinned, other.Cid, absent]));
        Assert.Null(await client.ReadStoredNodeAsync(pinned));

        Assert.Null(await client.ReadLocalBlockAsync(pinned));
        Assert.Equal(KuboPinStatus.Recursive, await client.CheckPinAsync(pinned, direct: false));
        Assert.NotNull(await client.TryVerifyBlockedAsync(pinned, _ => Task.CompletedTask));
        Assert.Null(await client.TryVerifyBlockedAsync(absent, _ => Task.CompletedTask));
        Assert.False(await client.TryRemovePinAsync(absent));
        Assert.Contains($"!/ipfs/{pinned}", (await Assert.ThrowsAnyAsync<KuboException>(() => client.UnpinAsync(pinned))).Message);

        // The steps that the error advises remove the pin and its bytes without a restart, and leave the CID on the list.
        await File.AppendAllTextAsync(list, $"!/ipfs/{pinned}\n");
        await Eventually.HoldsAsync(async () => !await client.IsBlockedAsync(pinned));
        Assert.True(await client.TryRemovePinAsync(pinned));
        await File.AppendAllTextAsync(list, $"/ipfs/{pinned}\n");
        await Eventually.HoldsAsync(() => client.IsBlockedAsync(pinned));
        Assert.Contains(await client.RepoGcAsync().ToListAsync(), item => item.Key?.Multihash == pinned.Multihash);
        Assert.Null(await client.TryVerifyBlockedAsync(pinned, _ => Task.CompletedTask));
    }
}
