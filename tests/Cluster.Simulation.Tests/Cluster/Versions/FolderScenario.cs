using Cluster.Contracts;
using Cluster.Gateway.Adder;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Changes two folders through the real gateway of any peer, beside partitions, absent peers, drains, expiry and restores. The
/// administrator's folder has a placement rule and an expiry, and that of a user has a quota and a limit of versions. Seeds that are
/// divisible by four have no faults, and every change must then succeed.
/// </summary>
internal sealed class FolderScenario(SimCluster cluster)
{
    private const int KeptVersions = 3;

    private static readonly V1.Caller Bob = new() { User = "bob", Role = V1.Role.Pin };
    private static readonly TimeSpan ActiveTime = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);

    private readonly Random _random = cluster.Random;
    private readonly Dictionary<(PeerProcess, V1.Caller?), SimGateway> _gateways = [];
    private readonly FolderOracle[] _folders = [new(cluster, new("", "docs")), new(cluster, new(Bob.User, "docs"))];
    private TimeSpan _end;
    private ExportedPinset? _backup;

    private bool HasFaults => cluster.Seed % 4 != 0;

    private bool IsActive => cluster.Scheduler.Now < _end;

    private PeerProcess AnyPeer => _random.Pick([.. cluster.Machines.Select(machine => machine.Process).OfType<PeerProcess>()]);

    public static ClusterSettings CreateSettings(int seed)
    {
        var chosen = ClusterSettings.Choose(new(seed));
        return chosen with { Peers = 4, Regions = 1, Cluster = chosen.Cluster with { GcInterval = TimeSpan.FromSeconds(30) } };
    }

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
        foreach (var machine in cluster.Machines)
        {
            machine.SetIpfs(true);
            machine.StartPeer();
        }

        await PassAsync(10);
        var expiry = GoTime.FromUnix(AnyPeer.Clock.GetUtcNow().Add(Lifetime).ToUnixTimeSeconds());
        var expired = cluster.Scheduler.Now + Lifetime;
        await CreateFoldersAsync(expiry);
        await BackUpAsync();
        _end = cluster.Scheduler.Now + ActiveTime;
        var clients = _folders.SelectMany(folder => Enumerable.Range(0, 3).Select(client => RunClientAsync(folder, client)));
        await Task.WhenAll([.. clients, RunFaultsAsync(), RunOperatorAsync()]);

        await PassAsync(120);
        foreach (var folder in _folders)
        {
            folder.CheckHeads(mayDiverge: HasFaults);
            await MergeAsync(folder);
        }

        await PassAsync(120);
        Array.ForEach(_folders, folder => folder.CheckHeads(mayDiverge: false));
        _folders[0].CheckOptions(expiry, forbidden: cluster.Machines[0]);
        _folders[1].CheckLimit(KeptVersions);

        await BackUpAsync();
        await cluster.Scheduler.DelayAsync(expired + TimeSpan.FromMinutes(1) - cluster.Scheduler.Now);
        _folders[0].CheckExpired();
        _folders[1].CheckHeads(mayDiverge: false);
        await RestoreBackupAsync(new() { Named = true });
        await PassAsync(30);
        Array.ForEach(_folders, folder => folder.CheckHeads(mayDiverge: false));
    }

    private async Task CreateFoldersAsync(GoTime expiry)
    {
        var peer = AnyPeer;
        var quota = new Api.UserLimits { MaxBytes = 1 << 30 };
        await new Api.UserService.UserServiceClient(peer.Channel).CreateUserAsync(new() { Name = Bob.User, Limits = quota });
        var options = new PinOptions { Name = "docs", Replication = new(1, 2) };
        var ruled = options with { ExpireAt = expiry, Metadata = Model.Metadata.From([new(PlacementKeys.Only, "zone=eu")]) };
        foreach (var (folder, content, given) in _folders.Zip(cluster.Contents.Skip(1), [ruled, options]))
        {
            Array.ForEach(content.Blocks, block => block.Size = block.Bytes.Length);
            await GetGateway(peer, folder).AddAsync(new AddParameters { Options = given }, content, content.Blocks);
            folder.OnAdded(content);
        }

        await new Api.FolderService.FolderServiceClient(peer.Channel)
            .UpdateFolderAsync(new() { Folder = "docs", Owner = Bob.User, KeepVersions = KeptVersions });
        await PassAsync(5);
    }

    /// <summary>Puts, replaces and removes files of its own. It leaves a file alone once a change of it has failed.</summary>
    private async Task RunClientAsync(FolderOracle folder, int client)
    {
        List<string> paths = [];
        for (var number = 0; IsActive; number++)
        {
            await PassAsync(_random.NextDouble() * 8);
            var path = paths.Count > 0 && _random.OneIn(2) ? _random.Pick(paths) : $"client{client}-{number}";
            var text = paths.Remove(path) && !_random.OneIn(3) ? null : $"{folder} {client} {number}";
            Api.FolderStep step = text is null
                ? new() { Remove = new() { Path = path } }
                : new() { Put = new() { Path = path, Data = ByteString.CopyFromUtf8(text) } };
            var peer = AnyPeer;
            var request = new Api.ChangeFolderRequest { Folder = "docs", Steps = { step }, Unpin = !_random.OneIn(3) };
            request.RequestId = HasFaults ? "" : $"{client} {number}";
            folder.OnSent(path, text);
            try
            {
                if (text is not null && _random.OneIn(4))
                {
                    await UploadResumablyAsync(folder, path, text);
                }
                else
                {
                    var response = await GetGateway(peer, folder).ChangeFolderAsync(request);
                    cluster.Note("folder changes", $"{peer.Machine} changes {path} in {folder}, in version {response.Version.Number}");
                    folder.OnAcknowledged(path, text, response);
                    if (!HasFaults && _random.OneIn(3))
                        await RepeatAsync(folder, request, response);
                }

                paths.AddRange(text is null ? [] : [path]);
            }
            catch (RpcException error) when (HasFaults)
            {
                cluster.Note($"folder changes that fail with {error.GetCause()}", $"{peer.Machine} fails on {path}: {error.Status.Detail}");
            }
        }
    }

    /// <summary>Sends a change again through any peer, as a client does that has lost the answer.</summary>
    private async Task RepeatAsync(FolderOracle folder, Api.ChangeFolderRequest request, Api.ChangeFolderResponse first)
    {
        var second = await GetGateway(AnyPeer, folder).ChangeFolderAsync(request);
        cluster.Note("repeated folder changes", $"the change {request.RequestId} of {folder} is repeated");
        if (!second.Repeated || second.Version.Id != first.Version.Id)
            cluster.Fail($"the change {request.RequestId} of {folder} has made {first.Version.Id}, but its repetition gets {second}");
    }

    /// <summary>Sends a file in a few requests, each through any peer, and continues after a failure while the clients work.</summary>
    private async Task UploadResumablyAsync(FolderOracle folder, string path, string text)
    {
        var file = ByteString.CopyFromUtf8(text).Memory;
        var request = new Api.CreateResumableUploadRequest { SizeBytes = file.Length, File = new() { Folder = "docs", Path = path } };
        var upload = await GetGateway(AnyPeer, folder).CreateResumableAsync(request);
        while (upload.Offset < file.Length)
        {
            await PassAsync(1);
            var peer = AnyPeer;
            try
            {
                upload = await GetGateway(peer, folder).ContinueResumableAsync(upload.Id, file, _random.Next(8, file.Length));
            }
            catch (RpcException error) when (HasFaults && IsActive)
            {
                cluster.Note("breaks of resumable uploads", $"{peer.Machine} fails on a piece of {path}: {error.Status.Detail}");
            }
        }

        cluster.Note("resumable uploads", $"the upload of {path} in {folder} is finished");
        folder.OnAcknowledged(path, text, upload.FolderCid);
    }

    private async Task RunFaultsAsync()
    {
        while (HasFaults && IsActive)
        {
            await PassAsync(_random.NextDouble() * 10);
            var struck = _random.Sample(cluster.Machines, _random.Next(1, 3));
            var isPartition = _random.OneIn(2);
            cluster.Note(isPartition ? "partitions" : "absent peers", $"{string.Join<Machine>(" and ", struck)} go away");
            cluster.Oracle.OnDisturbed(isPartition ? cluster.Machines : struck.AsEnumerable());
            Array.ForEach(struck, machine => machine.Side = isPartition ? 1 : 0);
            Array.ForEach(isPartition ? [] : struck, machine => machine.KillPeer());
            await PassAsync(_random.NextDouble() * 30);
            Array.ForEach(struck, machine => machine.Side = 0);
            Array.ForEach(isPartition ? [] : struck, machine => machine.StartPeer());
            Array.ForEach(struck, cluster.Network.Greet);
            cluster.Note("ends of faults", "they are back");
        }
    }

    /// <summary>Merges, drains, lets old versions expire, and brings them back. None of that may set a folder back.</summary>
    private async Task RunOperatorAsync()
    {
        while (IsActive)
        {
            await PassAsync(_random.NextDouble() * 8);
            try
            {
                var folder = _random.Pick(_folders);
                await (_random.Next(10) switch
                {
                    0 => DrainAsync(),
                    1 or 2 => RestoreAsync(folder),
                    3 or 4 => ExpireAsync(),
                    5 => BackUpAsync(),
                    6 or 7 => RestoreBackupAsync(new()),
                    _ => MergeAsync(folder),
                });
            }
            catch (RpcException error)
            {
                cluster.Note("failures of the operator", $"the operator fails: {error.Status.Detail}");
            }
        }
    }

    private async Task MergeAsync(FolderOracle folder)
    {
        folder.BeginMerge();
        var response = await GetGateway(AnyPeer, folder).MergeFolderAsync(new() { Folder = "docs" });
        cluster.Note(response.HeadCount > 1 ? "merges" : "merges of one head", $"{response.HeadCount} heads of {folder} are merged");
        folder.OnMerged(response);
    }

    private async Task RestoreAsync(FolderOracle folder)
    {
        var peer = AnyPeer;
        var versions = peer.Consensus.State.Folders.Current.Find(folder.Key)?.Versions ?? Enumerable.Empty<FolderVersion>();
        if (_random.PickOrNull(versions, version => peer.Consensus.State.History.Find(version.Cid) is not null) is not { } old)
            return;
        cluster.Note("restores of versions", $"version {old.Number} of {folder} is restored through {peer.Machine}");
        await new Api.RemovedPinService.RemovedPinServiceClient(peer.Channel).RestorePinAsync(new() { Cid = $"{old.Cid}" });
    }

    /// <summary>Gives an old version a short expiry. Later versions share its files, and must keep them.</summary>
    private async Task ExpireAsync()
    {
        var peer = AnyPeer;
        if (_random.PickOrNull(_folders[0].ListOutdated()) is not { } old)
            return;
        var options = new Api.PinOptions { ExpireTime = Timestamp.FromDateTimeOffset(peer.Clock.GetUtcNow().AddSeconds(10)) };
        await new Api.PinService.PinServiceClient(peer.Channel).UpdatePinAsync(new() { Cid = $"{old.Cid}", Options = options });
        cluster.Note("expiries of versions", $"version {old.Number} of {_folders[0]} gets a short expiry through {peer.Machine}");
    }

    private async Task BackUpAsync() => _backup = await ExportedPinset.ReadAsync(new(AnyPeer.Channel));

    /// <summary>Restores the records of the last backup, and the pins that the contacted peer lacks.</summary>
    private async Task RestoreBackupAsync(Api.RestoreOptions options)
    {
        var peer = AnyPeer;
        var backup = _backup!;
        cluster.Note("restores of backups", $"the backup is restored through {peer.Machine}");
        var records = ByteString.CopyFromUtf8(string.Join('\n', backup.Records));
        await new Api.BackupService.BackupServiceClient(peer.Channel).RestoreRecordsAsync(new() { Options = options, Lines = records });
        foreach (var (pin, lines) in backup.Pins.Where(saved => peer.IsAlive && !peer.Consensus.State.Contains(saved.Pin.Cid)))
        {
            var blocks = cluster.FindContent(pin.Cid.ToByteString()).Blocks
                .Select(block => new Api.RestoredBlock { Cid = block.Cid.ToByteString(), Data = block.Bytes });
            var request = new Api.RestoreContentRequest { Lines = ByteString.CopyFromUtf8($"{lines}"), Blocks = { blocks } };
            var result = await new SimGateway(peer, caller: null).RestoreAsync(request, options);
            cluster.Note($"versions from a backup that are {result.Outcome}", $"{pin.Cid} is {result.Outcome} {result.Reason}");
        }
    }

    private async Task DrainAsync()
    {
        var machine = _random.Pick(cluster.Machines);
        var drained = $"{machine.Id}";
        cluster.Oracle.OnDisturbed([machine]);
        var jobs = new Api.JobService.JobServiceClient(AnyPeer.Channel);
        await jobs.StartDrainAsync(new() { Peer = drained });
        cluster.Note("drains", $"{drained} is drained");
        await PassAsync(10);
        await jobs.CancelDrainAsync(new() { Peer = drained });
    }

    private SimGateway GetGateway(PeerProcess peer, FolderOracle folder)
    {
        var caller = folder.Key.Owner.Length > 0 ? Bob : null;
        return _gateways.GetValueOrDefault((peer, caller)) ?? (_gateways[(peer, caller)] = new(peer, caller));
    }

    private Task PassAsync(double seconds) => cluster.Scheduler.DelayAsync(TimeSpan.FromSeconds(seconds));
}
