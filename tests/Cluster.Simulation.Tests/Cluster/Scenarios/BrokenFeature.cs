using System.Reflection;
using System.Runtime.CompilerServices;
using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts.V1;
using Cluster.Model;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using Pin = Cluster.Model.Pin;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>A fault that the product once had. A run brings it back to show that the checks would find it.</summary>
public enum BrokenFeature
{
    None,

    /// <summary>A drain and <c>ok-to-stop</c> rely on copies that nobody has hashed.</summary>
    StopsWithoutHashing,

    /// <summary>Each peer expires pins by its own clock.</summary>
    ExpiresByOwnClock,

    /// <summary>A request writes its content as a plain pin, which can replace the administrator's.</summary>
    RequestsOverwritePins,

    /// <summary>A peer that is cut off takes itself for the whole cluster.</summary>
    NeedsNoMajority,

    /// <summary>Content whose only copy was lost counts as pending.</summary>
    ForgetsLostCopies,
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
            _ => services,
        };
    }

    private static object? TurnHoldsIntoPins(IConsensus inner, MethodInfo method, object?[]? arguments)
    {
        if (arguments is [IReadOnlyList<StateOperation> operations, ..])
            arguments[0] = operations.Select(each => each.Kind == StateOperationKind.Hold ? StateOperation.Put(each.Pin!) : each).ToArray();
        return method.Invoke(inner, arguments);
    }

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

    private sealed class LocalExpiryClock(TimeProvider timeProvider) : IExpiryClock
    {
        public Task<GoTime?> GetAgreedTimeAsync(CancellationToken cancellationToken) => Task.FromResult<GoTime?>(GoTime.Now(timeProvider));
    }

    private sealed class CredulousConfirmer(ICopyConfirmer inner) : ICopyConfirmer
    {
        public Task<IReadOnlyList<bool>> ConfirmForStopAsync(
            PeerId peer, IReadOnlyList<Pin> pins, ConfirmCopiesRequest.Types.Stop terms, CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyList<bool>>([.. pins.Select(_ => true)]);

        public Task<IReadOnlyList<bool?>> ProbeAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken) =>
            inner.ProbeAsync(peer, pins, cancellationToken);
    }

    private sealed class ForgetfulReports(ICopyReportSource inner) : ICopyReportSource
    {
        public async IAsyncEnumerable<ReportCopiesResponse> ReadAsync(
            PeerId peer, ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await foreach (var page in inner.ReadAsync(peer, request, cancellationToken))
            {
                foreach (var copy in page.Copies)
                    (copy.MayBeLost, copy.Attempts) = (false, 0);
                yield return page;
            }
        }
    }
}
