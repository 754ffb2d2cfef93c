using Cluster.Consensus;
using Cluster.Consensus.Folders;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Ipld;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// Writes that meet a concurrent write of the same content or folder, and versions that share a quota.
internal sealed partial class ScriptedScenario
{
    /// <summary>A change stages a root that is added for good on the other side of a partition, and its peer dies.</summary>
    private async Task StageBesideLastingPinAsync()
    {
        var earlier = cluster.Contents[1];
        await new SimGateway(Peer, caller: null).AddAsync(new() { Options = Copies(2) with { Name = "docs" } }, earlier, earlier.Blocks);
        var version = new V1.NewVersion { Id = "change", Name = "docs", Base = earlier.Cid, Root = Subject.Cid };
        var stage = new V1.StageVersionRequest { Version = version, Run = new() { Id = version.Id } };
        stage.Allocations.Add(cluster.Machines.Take(2).Select(machine => machine.Id.ToByteString()));

        var joined = await OutrankAsync(
            Copies(2) with { Name = "report" }, peer => peer.Get<VersionStager>().StageAsync(PinScope.All, stage, default));
        Assert.Equal("report", joined.Options.Name);
        cluster.Leap(StagedRoots.Life * 2);
        await PassAsync(120);

        Assert.Equal("report", Recorded?.Options.Name);
        Assert.True(cluster.Machines.Take(2).All(machine => machine.Repo.Keeps(Subject)));
    }

    /// <summary>A preview with one copy and an expiry outranks a lasting pin with two.</summary>
    private async Task UploadBesideStrongerPinAsync()
    {
        var preview = Copies(1) with { Name = "preview", ExpireAt = GoTime.FromDateTimeOffset(Peer.Clock.GetUtcNow().AddHours(1)) };
        await OutrankAsync(
            Copies(2), peer => new SimGateway(peer, caller: null).AddAsync(new() { Options = preview }, Subject, Subject.Blocks));
        cluster.Leap(TimeSpan.FromHours(2));
        await PassAsync(120);

        Assert.Equal(new(2, 2), Recorded?.Options.Replication);
        Assert.Equal(2, Recorded!.Allocations!.Count(holder => cluster.Machines.Single(each => each.Id == holder).Repo.Keeps(Subject)));
    }

    /// <summary>
    /// Cuts the last peer off, and lets it write the subject with an expiry above a lasting add of the others. It dies once they have both
    /// writes. Returns the pin that the first peer then shows.
    /// </summary>
    private async Task<Pin> OutrankAsync(PinOptions lasting, Func<PeerProcess, Task> writeAsync)
    {
        var cut = cluster.Machines[^1];
        await PassAsync(5);
        cluster.Oracle.OnDisturbed(cluster.Machines);
        cut.Side = 1;
        await PassAsync(60);
        await new SimGateway(Peer, caller: null).AddAsync(new() { Options = lasting }, Subject, Subject.Blocks);

        // The write with the longer history wins the merge.
        foreach (var limits in Enumerable.Range(1, 5).Select(count => new FolderLimits(new("", "other"), count)))
            await cut.Process!.Consensus.CommitAsync([StateOperation.Put(limits.ToPin(GoTime.Now(Peer.Clock)))], default);
        await writeAsync(cut.Process!);
        cut.Side = 0;
        cluster.Network.Greet(cut);
        await UntilAsync(() => ClaimRule.GetStored(Recorded!).Options.HasExpiry);
        var joined = Recorded!;
        await UntilAsync(() => Acknowledgement.From(cut).IsKnownTo(Peer.Machine));
        cut.KillPeer();

        // A review writes the result for the peers that know only the merge.
        Assert.False(joined.Options.HasExpiry);
        await UntilAsync(() => !ClaimRule.GetStored(Recorded!).Options.HasExpiry);
        return joined;
    }

    /// <summary>A user's change hangs before one of its calls, until another change has taken its turn.</summary>
    private async Task LoseTurnAsync<TRequest>()
    {
        var first = cluster.Contents[1];
        Array.ForEach(first.Blocks, block => block.Size = block.Bytes.Length);
        await new SimGateway(Peer, Bob).AddAsync(new() { Options = Copies(2) with { Name = "docs" } }, first, first.Blocks);
        await PassAsync(5);
        var file = new string('x', 100_000);
        await SetQuotaAsync(file.Length * 3 / 2);
        HashSet<ByteString> rootsWithFile = [];
        cluster.Receiving = (root, blocks) => rootsWithFile.UnionWith(blocks.Any(block => block.Data.Length >= file.Length) ? [root] : []);
        Task? overtaking = null;
        var slow = new SimGateway(Peer, Bob);
        slow.Delay = request => request is TRequest && overtaking is null
            ? overtaking = new SimGateway(cluster.Machines[1].Process!, Bob).ChangeFolderAsync(Put("note", "note"))
            : null;

        var changed = await slow.ChangeFolderAsync(Put("file", file));
        await PassAsync(60);

        Assert.Equal(3, changed.Version.Number);
        Assert.DoesNotContain(changed.Cid, Assert.Single(rootsWithFile).ToCid().ToString());
        Assert.Equal(3, Peer.Consensus.State.Owners.GetUsage(Bob.User).Pins);
        Assert.InRange(Peer.Consensus.State.Owners.GetUsage(Bob.User).Bytes, file.Length, file.Length * 3 / 2);
        Assert.Equal(2, cluster.Machines.Count(machine => machine.Repo.Keeps(cluster.FindContent(Cid.Parse(changed.Cid).ToByteString()))));

        static Api.ChangeFolderRequest Put(string path, string text) =>
            new() { Folder = "docs", Steps = { new Api.FolderStep { Put = new() { Path = path, Data = ByteString.CopyFromUtf8(text) } } } };
    }

    /// <summary>A user updates a pin to content with the same file, for which the quota has room only once.</summary>
    private async Task UpdateNearQuotaAsync()
    {
        var next = cluster.Contents[^2];
        await new SimGateway(Peer, Bob).AddAsync(new() { Options = Copies(2) }, Subject, Subject.Blocks);
        await new SimGateway(Peer, caller: null).AddAsync(new() { Options = Copies(1) }, next, next.Blocks);
        var distinct = Subject.Bytes + next.Root.Size;
        await SetQuotaAsync(distinct);

        var update = Pin.WithOptions(next.Root.Cid, new() { PinUpdate = Subject.Root.Cid });
        await Peer.Get<PinOperations>().PinAsync(PinScope.FromCaller(Bob), update, default);
        await PassAsync(60);
        Assert.All(cluster.Machines, machine => Assert.Equal(distinct, GetUsage(machine)));

        await Peer.Get<PinOperations>().UnpinAsync(PinScope.FromCaller(Bob), Subject.Root.Cid, default);
        await PassAsync(60);
        Assert.All(cluster.Machines, machine => Assert.Equal(next.Bytes, GetUsage(machine)));

        static long GetUsage(Machine machine) => machine.Process!.Consensus.State.Owners.GetUsage(Bob.User).Bytes;
    }

    private async Task SetQuotaAsync(long bytes) => await new Api.UserService.UserServiceClient(Peer.Channel)
        .UpdateUserAsync(new() { Name = Bob.User, Limits = new() { MaxBytes = bytes } });
}
