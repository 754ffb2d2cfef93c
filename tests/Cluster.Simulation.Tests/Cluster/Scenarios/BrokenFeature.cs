using System.Reflection;
using System.Runtime.CompilerServices;
using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Grpc.Core;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Pin = Cluster.Model.Pin;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>A fault that the product once had, or a tempting change. A run has it to show that the checks would find it.</summary>
public enum BrokenFeature
{
    None,

    /// <summary>A drain and <c>ok-to-stop</c> rely on copies that no peer has hashed.</summary>
    StopsWithoutHashing,

    /// <summary>Each peer expires pins by its own clock.</summary>
    ExpiresByOwnClock,

    /// <summary>A request writes its content as a plain pin, which can replace the administrator's.</summary>
    RequestsOverwritePins,

    /// <summary>A peer that is cut off takes itself for the whole cluster.</summary>
    NeedsNoMajority,

    /// <summary>Content whose only copy was lost counts as pending.</summary>
    ForgetsLostCopies,

    /// <summary>A request writes the sum of all wishes back as a plain pin, which then counts as the administrator's wish.</summary>
    WritesSumAsClaim,

    /// <summary>A worker pins the content of a request again if it is missing.</summary>
    RestoresPins,

    /// <summary>A move is a plain write, which does not end with the write that it is based on.</summary>
    OmitsBasedOn,

    /// <summary>A peer that runs alone gives up a fetch, because it sees no other holder.</summary>
    GivesUpAlone,

    /// <summary>A new name for a sharded file writes only its root, and nothing looks at a root whose shards have gone.</summary>
    ShardsIgnoreRoots,

    /// <summary>A peer gives up its removed content for a pin without asking whether the pin would then fit.</summary>
    EndsGraceInVain,

    /// <summary>An upload that fills a peer fails, however much removed content the peer keeps.</summary>
    UploadsGetNoRoom,

    /// <summary>An upload of content that is pinned already leaves the pin with its old holders, even with dead ones.</summary>
    UploadsKeepOldHolders,

    /// <summary>An upload imports and pins its root, and only then makes its claim.</summary>
    ImportsBeforeClaim,

    /// <summary>An upload that has met a corrupt block is acknowledged without healing it.</summary>
    UploadsSkipHealing,

    /// <summary>A delta is acknowledged as soon as its root is pinned, although no holder has hashed the blocks of its base.</summary>
    DeltasTrustBase,

    /// <summary>The commit of a delta pins only the root, so an unpin of the base takes blocks that the root still needs.</summary>
    DeltasForgetBase,

    /// <summary>A user who holds no slot for pins waits until another user's pin frees one.</summary>
    KeepsNoReserve,

    /// <summary>Each version of a site costs its whole size.</summary>
    VersionsShareNoCharge,

    /// <summary>No sample ever counts against a follower.</summary>
    BelievesFollowers,

    /// <summary>The allocator overlooks the placement rule of a pin.</summary>
    AllocatesAgainstRules,

    /// <summary>A pin with enough copies is healthy wherever they are.</summary>
    HidesMisplacedCopies,

    /// <summary>A volunteer passes for an ordinary follower, whose silence about a copy means that it is good.</summary>
    CountsSkippedCopies,

    /// <summary>A volunteer takes it for granted that a trusted peer is alive.</summary>
    ImaginesPublisher,

    /// <summary>A volunteer takes the ping of a publisher for a confirmation of its copy.</summary>
    BelievesPings,

    /// <summary>A volunteer makes all the room that it can for a pin that is larger than its budget.</summary>
    MakesRoomInVain,

    /// <summary>An upload does not inherit the placement rule of its base.</summary>
    DeltasDropRules,

    /// <summary>A restore with the factor -1 does not look at the placement rule.</summary>
    RestoresSkipRules,

    /// <summary>A peer keeps no record of its stores, and so takes a missing disk for a first start.</summary>
    ForgetsItsStores,

    /// <summary>A disk that returns cannot be told from its stand-in, and so inherits the hashes of that.</summary>
    DisksInheritHashes,

    /// <summary>A copy that was hashed or pinned while the clock was ahead counts as checked until that date.</summary>
    BelievesFutureDates,

    /// <summary>A collection spares only what the IPFS daemon pins, even if that has lost its list of pins.</summary>
    CollectionsTrustPinList,

    /// <summary>A peer with new records takes the blocks that it finds for its own garbage.</summary>
    CollectsOldBlocks,

    /// <summary>An upload whose record has not arrived within an hour is deleted without a check.</summary>
    SweepsUploadsByAge,

    /// <summary>Clause 1 of the deletion rule: an upload counts as settled although its sender was not asked.</summary>
    SettlesWithoutSender,

    /// <summary>Clause 2: a moved copy goes although the allocated peers have not confirmed theirs.</summary>
    ReleasesUnconfirmed,

    /// <summary>Clause 2: a peer confirms its copy without merging the changes of the peer that asks.</summary>
    ConfirmsWithoutMerging,

    /// <summary>Clause 2: a mark is believed, even on a copy that the pinset allocates to the peer.</summary>
    BelievesMarks,

    /// <summary>Clause 3: a removed copy goes without a round.</summary>
    MakesNoRound,

    /// <summary>Clause 4: a change of the record does not void a running check.</summary>
    ChangesVoidNothing,

    /// <summary>Clause 4: an upload does not void a running check.</summary>
    UploadsVoidNothing,

    /// <summary>Clause 5: a majority is enough for every round.</summary>
    MajorityNeverWaits,

    /// <summary>Clause 6: a check ignores the grace.</summary>
    IgnoresGrace,

    /// <summary>Clause 6: a check ignores the minimum retention.</summary>
    IgnoresRetention,

    /// <summary>Clause 6: a check ignores an unfinished update.</summary>
    IgnoresUpdates,

    /// <summary>A user's write drops a holder that runs v1.1.6 and is down.</summary>
    DropsOlderHolders,

    /// <summary>An upload gives up a peer that takes longer than 15 seconds.</summary>
    TakesSlowForDead,

    /// <summary>An upload replaces the options of a pin that its party has already, as <c>pin add</c> does.</summary>
    UploadsWeakenPins,

    /// <summary>An unpin takes the content from all its names and parties, even if it is not forced.</summary>
    UnpinsTakeAllNames,
}

/// <summary>Breaks a feature by replacing one of its dependencies in the container, so that the product needs no switch for it.</summary>
internal static class BrokenFeatureRegistration
{
    public static void Break(this IServiceCollection services, BrokenFeature feature)
    {
        _ = feature switch
        {
            BrokenFeature.StopsWithoutHashing => services.Wrap<ICopyConfirmer>(inner => new CredulousConfirmer(inner)),
            BrokenFeature.ExpiresByOwnClock => services.AddSingleton<IExpiryClock, LocalExpiryClock>(),
            BrokenFeature.RequestsOverwritePins => services.ChangeConsensusOf<PinOperations>(TurnHoldsIntoPins),
            BrokenFeature.NeedsNoMajority => services.ChangeConsensusOf<KnownMembers>(ClaimExplicitPeerset),
            BrokenFeature.ForgetsLostCopies => services.Wrap<ICopyReportSource>(inner => new ForgetfulReports(inner)),
            BrokenFeature.WritesSumAsClaim => services.ChangeConsensusOf<PinOperations>(LackHolds),
            BrokenFeature.RestoresPins => services.AddSingleton<IWorker, PinRestoringWorker>(),
            BrokenFeature.GivesUpAlone => services.AuditBlindly<LocalExpiryClock>(),
            BrokenFeature.OmitsBasedOn => services.ChangeConsensusOf<RemovalGate>(TurnMovesIntoPins),
            BrokenFeature.ShardsIgnoreRoots => services.ChangeConsensusOf<PinOperations>(BrokenShards.DropRenewals)
                .ChangeConsensusOf<RemovalGate>(BrokenShards.DropReturns)
                .Wrap<ICopyCensus>(inner => new BrokenShards.RootlessCensus(inner)),
            BrokenFeature.EndsGraceInVain =>
                services.Wrap<GraceService.GraceServiceClient>(inner => new OptimisticGraceClient(inner)),
            BrokenFeature.UploadsKeepOldHolders => services.AddSingleton<IUploadPlacement, UnchangedPlacement>(),
            BrokenFeature.DeltasTrustBase => services.AddSingleton<ICopyProver, CredulousProver>(),
            BrokenFeature.DeltasForgetBase => services.ChangeConsensusOf<PinOperations>(BrokenDeltas.DropBases),
            BrokenFeature.VersionsShareNoCharge => services.ChangeConsensusOf<PinOperations>(BrokenDeltas.DropLineages),
            BrokenFeature.AllocatesAgainstRules => services.Wrap<IPinAllocator>(inner => new BrokenPlacement.RulelessAllocator(inner)),
            BrokenFeature.RestoresSkipRules =>
                services.Wrap<IPinAllocator>(inner => new BrokenPlacement.RulelessAllocator(inner) { OnlyOnAllPeers = true }),
            BrokenFeature.HidesMisplacedCopies => services.Wrap<ICopyCensus>(inner => new BrokenPlacement.RulelessCensus(inner)),
            BrokenFeature.CountsSkippedCopies =>
                services.Wrap<ICopyReportSource>(inner => new BrokenPlacement.ExceptionsOnlyReports(inner)),
            BrokenFeature.ImaginesPublisher => services.RemoveAll<PublisherApiService>().AddSingleton<BrokenPlacement.ImaginedPublisher>(),
            BrokenFeature.DropsOlderHolders => services.ChangeConsensusOf<HolderKeeper>(DenyOlderPeers),
            BrokenFeature.BelievesFollowers => services.AddTransient<SampleMisses>(),
            _ => services,
        };
    }

    /// <summary>Shows an oracle the writes of users and the automatic ones, just before they are committed.</summary>
    public static void WatchWrites(this IServiceCollection services, Action<IReadOnlyList<StateOperation>> watch)
    {
        services.ChangeConsensusOf<PinOperations>(Handle).ChangeConsensusOf<RemovalGate>(Handle);

        object? Handle(IConsensus inner, MethodInfo method, object?[]? arguments)
        {
            if (arguments is [IReadOnlyList<StateOperation> operations, ..])
                watch(operations);
            return method.Invoke(inner, BindingFlags.DoNotWrapExceptions, null, arguments, null);
        }
    }

    private static object? TurnHoldsIntoPins(IConsensus inner, MethodInfo method, object?[]? arguments)
    {
        if (arguments is [IReadOnlyList<StateOperation> operations, ..])
            arguments[0] = operations
                .Select(each => each.Kind == StateOperationKind.Strengthen ? StateOperation.Put(each.Pin!) : each).ToArray();
        return method.Invoke(inner, arguments);
    }

    // Without holds the product falls back to the rule that it has beside an older Raft member.
    private static object? LackHolds(IConsensus inner, MethodInfo method, object?[]? arguments) =>
        arguments is [StateOperationKind.Strengthen, ..] ? new ValueTask<bool>(false) : method.Invoke(inner, arguments);

    private static object? TurnMovesIntoPins(IConsensus inner, MethodInfo method, object?[]? arguments)
    {
        if (arguments is [IReadOnlyList<StateOperation> operations, ..])
        {
            arguments[0] = operations.Select(each => each.Kind == StateOperationKind.Reallocate
                && each.Change!.ApplyTo(inner.State.Find(each.Cid)) is { } moved ? StateOperation.Put(moved) : each).ToArray();
        }

        return method.Invoke(inner, arguments);
    }

    private static object? DenyOlderPeers(IConsensus inner, MethodInfo method, object?[]? arguments) =>
        method.Name == nameof(IConsensus.MayBeOlder) ? false : method.Invoke(inner, arguments);

    private static object? ClaimExplicitPeerset(IConsensus inner, MethodInfo method, object?[]? arguments) =>
        method.Name == $"get_{nameof(IConsensus.HasExplicitPeerset)}" ? true : method.Invoke(inner, arguments);

    private static IServiceCollection Wrap<T>(this IServiceCollection services, Func<T, T> wrap)
        where T : class
    {
        var original = services.Last(service => service.ServiceType == typeof(T));
        var create = original.ImplementationFactory
            ?? (provider => ActivatorUtilities.CreateInstance(provider, original.ImplementationType!));
        return services.AddSingleton(provider => wrap((T)create(provider)));
    }

    private static IServiceCollection ChangeConsensusOf<T>(
        this IServiceCollection services, Func<IConsensus, MethodInfo, object?[]?, object?> handle)
        where T : class => services.AddSingleton(provider =>
    {
        var proxy = DispatchProxy.Create<IConsensus, ConsensusProxy>();
        ((ConsensusProxy)proxy).Handle = (method, arguments) => handle(provider.GetRequiredService<IConsensus>(), method, arguments);
        return ActivatorUtilities.CreateInstance<T>(provider, proxy);
    });

#pragma warning disable CA1852 // DispatchProxy derives from it at run time.
    private class ConsensusProxy : DispatchProxy
#pragma warning restore CA1852
    {
        public Func<MethodInfo, object?[]?, object?> Handle { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Handle(targetMethod!, args);
    }

    private sealed class OptimisticGraceClient(GraceService.GraceServiceClient inner) : GraceService.GraceServiceClient
    {
        public override AsyncUnaryCall<MeasureGraceResponse> MeasureGraceAsync(MeasureGraceRequest request, CallOptions options) => new(
            Task.FromResult(new MeasureGraceResponse { Bytes = request.EnoughBytes }),
            Task.FromResult(Grpc.Core.Metadata.Empty), static () => default, static () => [], static () => { });

        public override AsyncUnaryCall<EndOldestGraceResponse> EndOldestGraceAsync(EndOldestGraceRequest request, CallOptions options) =>
            inner.EndOldestGraceAsync(request, options);

        public override AsyncUnaryCall<EndGraceResponse> EndGraceAsync(EndGraceRequest request, CallOptions options) =>
            inner.EndGraceAsync(request, options);
    }

    private sealed class UnchangedPlacement : IUploadPlacement
    {
        public Pin Include(Pin planned, Pin? existing, IReadOnlyList<PeerId> receivers) => planned;
    }

    private sealed class CredulousProver : ICopyProver
    {
        public Task<CopyProof> CheckAsync(
            PeerCopy copy, Ipld.Cid root, Contracts.V1.RunSources? sources, CopyProof? earlier, CancellationToken cancellationToken) =>
            Task.FromResult(new CopyProof(ProofStage.Proven));
    }

    private sealed class LocalExpiryClock(TimeProvider timeProvider) : IExpiryClock
    {
        public Task<GoTime?> GetAgreedTimeAsync(CancellationToken cancellationToken) => Task.FromResult<GoTime?>(GoTime.Now(timeProvider));
    }

    private sealed class PinRestoringWorker(IConsensus consensus) : IWorker
    {
        public string Name => "pin-restoring";

        public async Task<Pace> StepAsync(CancellationToken cancellationToken)
        {
            var state = consensus.State;
            var missing = state.History.List(TimeSpan.MaxValue).SelectMany(page => page).Select(removed => removed.Pin)
                .Where(pin => state.Requests.GetTally(pin.Cid).Count > 0).ToList();
            foreach (var pin in missing)
                await consensus.CommitAsync([StateOperation.Strengthen(ClaimRule.MarkAsRequested(pin))], cancellationToken);
            return Pace.After(TimeSpan.FromSeconds(5));
        }
    }

    private sealed class CredulousConfirmer(ICopyConfirmer inner) : ICopyConfirmer
    {
        public Task<IReadOnlyList<bool>> ConfirmForStopAsync(
            PeerId peer, IReadOnlyList<Pin> pins, ConfirmCopiesRequest.Types.Stop terms, CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyList<bool>>([.. pins.Select(_ => true)]);

        public Task<IReadOnlyList<bool?>> ProbeAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken) =>
            inner.ProbeAsync(peer, pins, cancellationToken);

        public Task<long> ReadHashedBytesAsync(IEnumerable<PeerId> holders, CancellationToken cancellationToken) =>
            inner.ReadHashedBytesAsync(holders, cancellationToken);
    }

    private sealed class ForgetfulReports(ICopyReportSource inner) : ICopyReportSource
    {
        public async IAsyncEnumerable<ReportCopiesResponse> ReadAsync(
            PeerId peer, ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await foreach (var page in inner.ReadAsync(peer, request, cancellationToken))
            {
                foreach (var copy in page.Copies)
                {
                    copy.MayBeLost = false;
                    copy.Attempts = 0;
                }

                yield return page;
            }
        }
    }
}
