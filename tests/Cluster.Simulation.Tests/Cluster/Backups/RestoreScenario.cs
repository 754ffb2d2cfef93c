using System.Text;
using Cluster.Consensus;
using Cluster.Consensus.CrdtReplication;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Cluster.Pinset.Transfer;
using Cluster.Tracker;
using Google.Protobuf;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using ClusterClient = Cluster.Contracts.V1.Cluster.ClusterClient;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Exports the claims of an administrator and a user, removes some of them, and restores the export on both sides of a partition at once.
/// Afterwards every peer must show each claim exactly once, the content must have its copies, and the peers must stop writing.
/// </summary>
internal sealed class RestoreScenario(SimCluster cluster)
{
    private const string Owner = "anna";

    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(90);

    private readonly Scheduler _scheduler = cluster.Scheduler;
    private readonly Random _random = cluster.Random;

    public static ClusterSettings Settings { get; } =
        new(4, Regions: 1, new ClusterOptions { DefaultReplication = new(1, 1) }, new CrdtOptions(), new TrackerOptions());

    private static Metadata AsOwner => [CallerHeader.Create(new Caller { User = Owner, Role = Role.Pin })];

    private PeerProcess First => cluster.Machines[0].Process!;

    public async Task RunAsync()
    {
        _scheduler.SeedSharedRandom();
        var play = PlayAsync();
        await _scheduler.RunUntilAsync(() => play.IsCompleted || cluster.Failure is not null);
        cluster.Machines.ForEach(machine => machine.KillPeer());
        await Scheduler.DrainAsync();
        if (cluster.Failure is { } failure)
            throw new ViolationException(failure);
        await play;
    }

    private static async Task RestoreAsync(PeerProcess peer, List<string> pins)
    {
        var client = new RestoreService.RestoreServiceClient(peer.Channel);
        foreach (var lines in pins)
            await client.CommitRestoreAsync(new CommitRestoreRequest { Lines = ByteString.CopyFromUtf8(lines) });
    }

    private async Task PlayAsync()
    {
        foreach (var machine in cluster.Machines)
        {
            machine.SetIpfs(true);
            machine.StartPeer();
        }

        await _scheduler.DelayAsync(TimeSpan.FromSeconds(20));
        await new Api.UserService.UserServiceClient(First.Channel).CreateUserAsync(new Api.CreateUserRequest { Name = Owner });
        var client = new ClusterClient(First.Channel);
        var claims = cluster.Contents.Select(content => (Content: content, Own: _random.Next(0, 3), Owned: _random.Next(1, 3))).ToList();
        foreach (var (content, own, owned) in claims)
        {
            content.IsPublished = true;
            if (own > 0)
                await client.PinAsync(CreateRequest(content, own));
            await client.PinAsync(CreateRequest(content, owned), AsOwner);
        }

        var saved = await ExportAsync();
        foreach (var (content, _, _) in claims.Where(_ => !_random.OneIn(4)))
        {
            await client.UnpinAsync(new UnpinRequest { Cid = content.Cid }, AsOwner);
            if (_random.OneIn(2) && First.Consensus.State.Contains(content.Root.Cid))
                await client.UnpinAsync(new UnpinRequest { Cid = content.Cid });
        }

        await _scheduler.DelayAsync(_random.Seconds(1, 20));
        var cut = cluster.Machines[2..];
        cut.ForEach(machine => machine.Side = 1);
        await Task.WhenAll(RestoreAsync(First, saved), RestoreAsync(cut[0].Process!, saved));
        await _scheduler.DelayAsync(_random.Seconds(0, 10));
        cut.ForEach(machine => machine.Side = 0);
        cut.ForEach(cluster.Network.Greet);

        await _scheduler.DelayAsync(SettlingTime);
        claims.ForEach(claim => Check(claim.Content, claim.Own, claim.Owned));
        var sequence = First.Consensus.State.Totals.Sequence;
        await RestoreAsync(First, saved);
        await _scheduler.DelayAsync(SettlingTime / 3);
        if (First.Consensus.State.Totals.Sequence != sequence)
            cluster.Fail("the pinset still changes");

        static PinRequest CreateRequest(Content content, int copies) =>
            new() { Cid = content.Cid, Options = new() { ReplicationFactorMin = copies, ReplicationFactorMax = copies } };
    }

    /// <summary>Returns the lines of each pin with its records.</summary>
    private async Task<List<string>> ExportAsync()
    {
        var (text, pins) = (new StringBuilder(), new List<string>());
        using var call = new Api.BackupService.BackupServiceClient(First.Channel).ExportPinset(new());
        await foreach (var part in call.ResponseStream.ReadAllAsync())
            text.Append(part.Lines.ToStringUtf8());
        foreach (var line in text.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!SystemRecordKinds.IsRecord(BackupLines.Read(Encoding.UTF8.GetBytes(line))[0].Cid.Bytes))
                pins.Add(line);
            else if (pins.Count > 0)
                pins[^1] += "\n" + line;
        }

        return pins;
    }

    private void Check(Content content, int own, int owned)
    {
        foreach (var machine in cluster.Machines)
        {
            var state = machine.Replica!.State;
            var shown = state.Find(content.Root.Cid);
            var found = (
                Copies: shown?.Options.Replication.Minimum,
                Own: shown is null ? 0 : ClaimRule.GetOwn(shown)?.Options.Replication.Minimum ?? 0,
                Requests: state.Requests.GetTally(content.Root.Cid).Count);
            if (found != (Math.Max(own, owned), own, 1))
                cluster.Fail($"{machine} shows {content} as {found}, but the claims were for {own} and {owned} copies");
        }

        if (cluster.Machines.Count(machine => machine.Repo.Keeps(content)) < Math.Max(own, owned))
            cluster.Fail($"{content} lacks copies");
    }
}
