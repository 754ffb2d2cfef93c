using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Search;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Folders;

public sealed class ListedVersionTests : IAsyncLifetime
{
    private static readonly FolderKey Docs = FolderPeer.Docs;
    private static readonly FolderKey OfAlice = new("alice", "docs");

    private readonly FolderPeer _folders = new();

    public ValueTask InitializeAsync() => _folders.InitializeAsync();

    public ValueTask DisposeAsync() => _folders.DisposeAsync();

    [Fact]
    public async Task A_folder_is_listed_once_by_its_newest_version()
    {
        await CreateAsync(Docs, 1, 2, 3);
        await CreateAsync(OfAlice, 4, 5);

        var all = await ListAsync();
        var own = await ListAsync("alice");
        var unfiltered = await ListAsync(omits: false);

        Assert.Equal([3, 5], GetNumbers(all));
        Assert.Equal([5], GetNumbers(own));
        Assert.Equal((3, 1), (all.OldVersionCount, own.OldVersionCount));
        var place = new Api.PinFolder { Name = "docs", Owner = "alice", Version = 2, Newest = true, Representative = true };
        Assert.Equal(place, own.Pins[0].Folder);
        Assert.Equal([1, 2, 3, 4, 5], GetNumbers(unfiltered));
    }

    [Fact]
    public async Task A_folder_whose_head_is_unpinned_is_listed_by_the_version_before()
    {
        await CreateAsync(Docs, 1, 2, 3);
        await _folders.Peer.Consensus.CommitAsync([StateOperation.Remove(TestPeer.Cid(3))], default);

        var found = Assert.Single((await ListAsync()).Pins);

        Assert.Equal(new Api.PinFolder { Name = "docs", Version = 2, Representative = true }, found.Folder);
    }

    [Fact]
    public async Task An_old_version_stays_listed_if_it_is_renamed_or_somebody_else_keeps_it()
    {
        await CreateAsync(Docs, 1, 2, 3, 4);
        await _folders.AddAsync(new("", "as submitted"), 1);
        await _folders.AddAsync(new("bob", "a copy"), 2);

        var page = await ListAsync();

        Assert.Equal([1, 2, 4], GetNumbers(page));
        Assert.Equal(1, page.OldVersionCount);
        Assert.Single(page.Pins, found => found.Folder is { Representative: true });
    }

    [Fact]
    public async Task A_folder_with_two_heads_is_listed_once()
    {
        await CreateAsync(Docs, 1);
        await _folders.DivergeAsync(Docs, 2, 3);

        Assert.True(Assert.Single((await ListAsync()).Pins).Folder.Newest);
    }

    private static int[] GetNumbers(V1.SearchPinsResponse page) =>
        [.. page.Pins.Select(found => BitConverter.ToInt32(found.Pin.Cid.ToCid().Multihash.Digest)).Order()];

    private async Task CreateAsync(FolderKey folder, params int[] contents)
    {
        await _folders.AddAsync(folder, contents[0]);
        foreach (var content in contents[1..])
            await _folders.ChangeAsync(folder, content);
    }

    private async Task<V1.SearchPinsResponse> ListAsync(string owner = "", bool omits = true)
    {
        var peer = _folders.Peer;
        var request = new V1.SearchPinsRequest { OmitOldVersions = omits, Owner = owner };
        using var snapshot = peer.State.CreateSnapshot();
        return await new PinSearch(snapshot, peer.State.Sites.Current, request, peer.Get<ICopyCensus>(), peer.Clock).RunAsync(default);
    }
}
