using Cluster.Model;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Lets the administrator and two users give many names to six contents, so that labels and versions share their pins all the time. The
/// calls follow one another, each through a peer that has heard of the earlier ones, unless a partition prevents that.
/// </summary>
internal sealed partial class NameScenario(SimCluster cluster)
{
    private const int CallsPerPhase = 20;

    private static readonly Party[] Parties = [new(""), new("bob"), new("ann")];
    private static readonly string[] FolderNames = ["docs", "site"];
    private static readonly string[] Labels = ["red", "green", "blue"];

    private readonly Random _random = cluster.Choices;
    private readonly NameOracle _oracle = new(cluster);

    /// <summary>Each content with its files, as in <c>a=x b=x</c>.</summary>
    private readonly Dictionary<Content, SortedDictionary<string, string>> _files = [];

    private bool _isSplit;

    public static ClusterSettings CreateSettings(int seed)
    {
        var chosen = ClusterSettings.Choose(new(seed));
        return chosen with
        {
            Peers = 4,
            Regions = 1,
            Cluster = chosen.Cluster with { AutoRebalance = false, GcInterval = TimeSpan.FromSeconds(30) },
            Tracker = chosen.Tracker with { UnpinGrace = TimeSpan.FromSeconds(20) },
        };
    }

    /// <summary>Every second seed runs in Raft mode.</summary>
    public static RunFeature[] ListFeatures(int seed) => seed % 2 == 0 ? [RunFeature.Raft] : [];

    /// <summary>Runs the scenario on the only thread of the pool. A violation is left in <see cref="SimCluster.Failure"/>.</summary>
    public async Task RunAsync()
    {
        cluster.Scheduler.SeedSharedRandom();
        var play = PlayAsync();
        await cluster.Scheduler.RunUntilAsync(() => play.IsCompleted || cluster.Failure is not null);
        if (!play.IsCompletedSuccessfully)
            cluster.Fail($"the scenario has not ended: {play.Exception?.InnerException}");
        cluster.Machines.ForEach(machine => machine.KillPeer());
        await Scheduler.DrainAsync();
    }

    private async Task PlayAsync()
    {
        CreateContents();
        cluster.Network.IsGossipReliable = true;
        foreach (var machine in cluster.Machines)
        {
            machine.SetIpfs(true);
            machine.StartPeer();
        }

        await PassAsync(10);
        await CreateFoldersAsync();
        await MakeCallsAsync();
        await BackUpAsync();
        await SplitAsync();
        await MakeCallsAsync();
        await MakeCallsAsync();

        // The shortest lives end meanwhile, and a copy that has gone has the time to come back.
        for (var checks = 0; checks < 7; checks++)
        {
            await PassAsync(10);
            _oracle.CheckCopies(hasFault: false);
        }

        foreach (var machine in cluster.Machines)
            await _oracle.CheckNamesAsync(machine.Process!);
    }

    /// <summary>Creates the directories that a change of the files <c>a</c> and <c>b</c> can give, with the CIDs of the product.</summary>
    private void CreateContents()
    {
        var leaves = new[] { "x", "y" }.ToDictionary(text => text, text => new SimBlock(text) { Size = text.Length });
        foreach (var text in new[] { "", "a=x", "a=y", "b=x", "a=x b=x", "a=y b=x" })
        {
            var files = text.Split(' ', StringSplitOptions.RemoveEmptyEntries).ToDictionary(file => file[..1], file => file[2..]);
            DagPbLink[] links = [.. files.Select(file => new DagPbLink(leaves[file.Value].Cid, file.Key, 1))];
            var bytes = DagPbNode.Encode(links, new UnixFsNode { Type = UnixFsType.Directory }.Encode());
            var root = new SimBlock(CidPrefix.V1.Sum(Multicodec.DagPb, bytes), ByteString.CopyFrom(bytes)) { Size = bytes.Length };
            SimBlock[] below = [.. files.Values.Distinct().Select(file => leaves[file])];
            var content = new Content($"[{text}]", root, below.FirstOrDefault(root), [.. below.Skip(1)]);
            cluster.AddContent(content);
            _files[content] = new(files, StringComparer.Ordinal);
        }
    }

    private async Task CreateFoldersAsync()
    {
        var users = new Api.UserService.UserServiceClient(cluster.Machines[0].Process!.Channel);
        foreach (var user in Parties.Skip(1))
            await users.CreateUserAsync(new() { Name = user.Owner, Limits = new() { MaxBytes = 1 << 30 } });

        // The last user has only labels.
        foreach (var party in Parties[..2])
        {
            foreach (var folder in FolderNames)
                await CallAsync(peer => CreateFolderAsync(peer, party, folder));
        }
    }

    private async Task MakeCallsAsync()
    {
        Func<PeerProcess, Party, Task>[] calls =
        [
            AddLabelAsync, AddLabelAsync, AddLabelAsync, PinAsync, UpdateAsync, UpdateAsync, UnpinAsync, UnpinAsync, UnpinAsync,
            RestoreAnyAsync, RestoreBackupAsync,
        ];
        Func<PeerProcess, Party, string, Task>[] folderCalls = [ChangeAsync, ChangeAsync, ChangeAsync, AddVersionAsync, RollBackAsync];
        for (var call = 0; call < CallsPerPhase; call++)
        {
            await (_random.OneIn(2)
                ? CallAsync(peer => _random.Pick(calls)(peer, Parties[_random.Pick([0, 0, 1, 1, 2])]))
                : CallAsync(peer => _random.Pick(folderCalls)(peer, _random.Pick(Parties[..2]), _random.Pick(FolderNames))));
        }
    }

    /// <summary>Changes one folder of each party on both sides of a partition, or in Raft mode on the majority's, and merges.</summary>
    /// <remarks>
    /// Of two concurrent writes of one party's pin either may win, so the sides make only changes that start from the same options.
    /// </remarks>
    private async Task SplitAsync()
    {
        var cut = _random.Sample(cluster.Machines, cluster.Raft is null ? 2 : 1);
        var folders = Parties[..2].ToDictionary(party => party, _ => _random.Pick(FolderNames));
        foreach (var (party, folder) in folders)
            await CallAsync(peer => AddVersionAsync(peer, party, folder, new() { Replication = new(1, 4) }));
        await PassAsync(5);

        cluster.Note("partitions", $"{string.Join<Machine>(" and ", cut)} are cut off");
        _isSplit = true;
        Array.ForEach(cut, machine => machine.Side = 1);
        await PassAsync(12);
        for (var round = 0; round < 4; round++)
        {
            var side = cluster.Raft is null ? round % 2 : 0;
            foreach (var (party, folder) in folders)
                await CallAsync(peer => ChangeAsync(peer, party, folder), side);
        }

        Array.ForEach(cut, machine => machine.Side = 0);
        Array.ForEach(cut, cluster.Network.Greet);
        cluster.Note("ends of faults", "they are back");
        await PassAsync(12);
        foreach (var (party, folder) in folders)
        {
            _oracle.ForgetHead(party, folder);
            await CallAsync(peer => _random.OneIn(4) ? RollBackAsync(peer, party, folder) : MergeAsync(peer, party, folder));
        }

        _isSplit = false;
    }

    /// <summary>Makes a call through a peer that has the changes of its side, and then checks all wishes.</summary>
    private async Task CallAsync(Func<PeerProcess, Task> call, int side = 0)
    {
        // Pins of one name are ordered by whole seconds, and a restore goes back one more.
        await PassAsync(2.1);
        var reachable = cluster.Machines.FindAll(machine => machine.Side == side);
        var peer = _random.Pick(reachable).Process!;
        for (var polls = 0; !reachable.TrueForAll(other => Acknowledgement.From(other).IsKnownTo(peer.Machine)); polls++)
        {
            Assert.True(polls < 1200, $"{peer.Machine} has not caught up in two minutes");
            await PassAsync(0.1);
        }

        await call(peer);
        await peer.Consensus.SynchronizeAsync(default);
        _oracle.CheckCopies(hasFault: _isSplit);
        if (!_isSplit)
            await _oracle.CheckNamesAsync(peer);
    }

    /// <summary>Sends a request, and returns null if it fails.</summary>
    /// <param name="kind">The kind of the call, by which it is counted.</param>
    /// <param name="text">Its description.</param>
    /// <param name="send">Sends it.</param>
    /// <param name="mustSucceed">Whether nothing but a partition can be a reason to refuse it.</param>
    private async Task<T?> TryAsync<T>(string kind, string text, Func<Task<T>> send, bool mustSucceed)
        where T : class
    {
        try
        {
            var response = await send();
            cluster.Note(kind, text);
            return response;
        }
        catch (RpcException error)
        {
            cluster.Note($"refused {kind}", $"{text}, which fails: {error.Status.Detail}");
            if (!_isSplit && (mustSucceed || !Users.IsRejection(error)))
                cluster.Fail($"check 43: {text}, which fails: {error.Status.Detail}");
            return null;
        }
    }

    private PinOptions PickOptions()
    {
        var options = new PinOptions { Replication = _random.Pick<ReplicationFactors>([new(1, 1), new(1, 1), new(2, 2), new(3, 3)]) };
        var expiry = (SimClock.Start + cluster.Scheduler.Now).AddSeconds(_random.Next(15, 70));
        return _random.OneIn(3) ? options with { ExpireAt = GoTime.FromUnix(expiry.ToUnixTimeSeconds()) } : options;
    }

    private static Terms ToTerms(PinOptions options) =>
        new(options.Replication.Minimum, options.HasExpiry ? options.ExpireAt.ToDateTimeOffset() - SimClock.Start : TimeSpan.MaxValue);

    private Content PickContent() => _random.Pick([.. _files.Keys]);

    private Content FindContent(string cid) => _files.Keys.Single(content => content.CidText == cid);

    private Task PassAsync(double seconds) => cluster.Scheduler.DelayAsync(TimeSpan.FromSeconds(seconds));
}
