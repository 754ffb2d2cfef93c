using Cluster.Consensus.Folders;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Users;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Folders;

/// <summary>A peer that coordinates its own folders. Contents are given by their numbers, and the test plays the gateway.</summary>
internal sealed class FolderPeer : FakePeerCalls, IAsyncLifetime
{
    private int _ids;

    public FolderPeer() => Peer = new(
        replace: services => services.AddSingleton<IPeerCalls>(this).AddSingleton<V1.GraceService.GraceServiceClient>(new NoTracker()));

    public static FolderKey Docs { get; } = new("", "docs");

    public TestPeer Peer { get; }

    /// <summary>The contents whose grace a purge has asked to end.</summary>
    public List<Cid> Purged { get; } = [];

    /// <summary>The error with which a purge is answered; empty for none.</summary>
    public string PurgeError { get; set; } = "";

    public static PinScope GetScope(FolderKey folder) =>
        folder.Owner.Length == 0 ? PinScope.All : PinScope.FromCaller(new() { User = folder.Owner, Role = V1.Role.Pin });

    public async ValueTask InitializeAsync()
    {
        Peer.HaveFreeSpace(0, 1, 2);
        Peer.Copies.Members.Add(TestPeer.Self);
        await Peer.ForceAsync(UserActions.Alice.ToPin(), UserActions.Bob.ToPin());
    }

    public async ValueTask DisposeAsync() => await Peer.DisposeAsync();

    public FolderHistory GetHistory(FolderKey folder)
    {
        using var snapshot = Peer.State.CreateSnapshot();
        return FolderNames.GetHistory(snapshot, folder);
    }

    /// <summary>Lists the contents from 1 to 9 of which an owner has a pin.</summary>
    public int[] ListKept(string owner = "")
    {
        using var snapshot = Peer.State.CreateSnapshot();
        return [.. Enumerable.Range(1, 9).Where(number => FolderNames.FindClaim(snapshot, owner, TestPeer.Cid(number)) is not null)];
    }

    /// <summary>Uploads a content with the name of a folder.</summary>
    public async Task AddAsync(FolderKey folder, int number, PinOptions? options = null, long bytes = 100)
    {
        var scope = GetScope(folder);
        var pin = TestPeer.Request(number, (options ?? new()) with { Name = folder.Name });
        await Peer.Operations.WriteAsync(scope, await Peer.Operations.PlanPinAsync(scope, pin, bytes, default), default);
    }

    /// <summary>Stages and commits a version after all heads. With several heads it is a merge.</summary>
    public async Task<V1.FolderAnswer> ChangeAsync(
        FolderKey folder, int number, bool unpin = false, string path = "file", FolderVersion? parent = null, long bytes = 10,
        int? link = null)
    {
        FolderVersion[] heads = parent is null ? [.. GetHistory(folder).Heads] : [parent];
        var version = new V1.NewVersion
        {
            Id = FolderRecordCodec.CreateId($"{++_ids}"),
            Name = folder.Name,
            Base = heads[0].Cid.ToByteString(),
            Root = TestPeer.Cid(number).ToByteString(),
            Parents = { heads.Select(head => head.Id) },
            Paths = { path },
            Message = $"about {path}",
            Unpin = unpin,
        };
        var stage = new V1.StageVersionRequest
        {
            Version = version,
            Size = bytes,
            Run = new() { Id = version.Id, TrustsBase = true },
            Sources = { heads.Skip(1).Select(head => head.Cid.ToByteString()) },
        };
        if (link is { } linked)
            stage.Sources.Add(TestPeer.Cid(linked).ToByteString());
        version.IsStaged = await Peer.Get<VersionStager>().StageAsync(GetScope(folder), stage, default);
        return await ActAsync(folder, new() { Commit = version });
    }

    /// <summary>Adds a second head, as the other side of a partition would.</summary>
    public async Task DivergeAsync(FolderKey folder, int first, int second, long bytes = 10)
    {
        var fork = GetHistory(folder).Heads[0];
        await ChangeAsync(folder, first, path: "left", bytes: bytes);
        var left = GetHistory(folder).Heads[0];
        await Peer.Consensus.CommitAsync([StateOperation.Remove(left.RecordCid)], default);
        await ChangeAsync(folder, second, path: "right", parent: fork, bytes: bytes);
        await Peer.ForceAsync(left.ToPin());
    }

    public Task<V1.FolderAnswer> ActAsync(FolderKey folder, V1.FolderCall call) =>
        Peer.Get<VersionCommitter>().ActAsync(folder, call, default);

    public Task<V1.PurgedVersions> PurgeAsync(FolderKey folder, int[] roots, PinScope? scope = null, bool dryRun = false)
    {
        var request = new V1.PurgeVersionsRequest { Name = folder.Name, Paths = { "dir/secret" }, DryRun = dryRun };
        request.Roots.Add(roots.Select(root => TestPeer.Cid(root).ToByteString()));
        return Peer.Get<VersionPurger>().PurgeAsync(scope ?? GetScope(folder), request, default);
    }

    public override async Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
    {
        if (request is V1.FolderCall call)
            return new((TResponse)(object)await Peer.Get<FolderRecorder>().HandleAsync(LocalPeer, call, cancellationToken));
        if (request is not V1.EndGraceRequest purge)
            return new(new PeerError(PeerFailure.Unsupported, "it only coordinates and purges"));
        lock (Purged)
            Purged.AddRange(purge.Cids.Select(cid => cid.ToCid()).Except(Purged).ToList());
        return new((TResponse)(object)new V1.EndGraceResponse { Error = PurgeError });
    }

    private sealed class NoTracker : V1.GraceService.GraceServiceClient;
}
