using Cluster.Consensus.Folders;
using Cluster.Consensus.Tests.Events;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Folders;

/// <summary>The coordinator writes for the peer that was called, so the author and the key must travel with the call.</summary>
public sealed class FolderAuthorTests : IAsyncLifetime
{
    private readonly FolderPeer _folders = new();

    public ValueTask InitializeAsync() => _folders.InitializeAsync();

    public ValueTask DisposeAsync() => _folders.DisposeAsync();

    [Theory]
    [InlineData("alice", V1.Role.Pin)]
    [InlineData("root", V1.Role.Admin)]
    public async Task The_events_of_a_rollback_and_of_a_limit_name_the_caller_and_the_key(string user, V1.Role role)
    {
        var folder = new FolderKey("alice", "docs");
        var scope = PinScope.FromCaller(new() { User = user, Role = role, KeyId = "1eaked" });
        await _folders.AddAsync(folder, 1);
        await _folders.ChangeAsync(folder, 2);
        var coordinator = _folders.Peer.Get<FolderRecorder>();

        await coordinator.CallAsync(folder, scope, new() { Rollback = new() { Id = FolderRecordCodec.CreateId("back") } }, default);
        await coordinator.CallAsync(folder, scope, new() { Keep = new() { Version = "2", Clear = true } }, default);
        await coordinator.CallAsync(folder, scope, new() { Limits = new() { KeepVersions = 1 } }, default);

        foreach (var type in (string[])[EventTypes.RequestAdded, EventTypes.RequestRemoved])
        {
            var last = _folders.Peer.State.ReadEvents(new(new HashSet<string> { type }))[^1];
            Assert.Equal((user, "1eaked", "alice"), (last.Author, last.AuthorKeyId, last.Owner));
        }
    }
}
