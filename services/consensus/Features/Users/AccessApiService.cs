using System.Security.Cryptography;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Grpc.Core;

namespace Cluster.Consensus.Users;

/// <summary>The contract <c>ipfscluster.v1.AccessService</c>.</summary>
public sealed class AccessApiService(
    KeyCatchUp catchUp,
    PinStore state,
    PendingRevocations pending,
    KeyUses uses,
    IClosureWatcher closure,
    INetworkView network,
    IHostApplicationLifetime lifetime,
    TimeProvider timeProvider) : AccessService.AccessServiceBase
{
    // The first peer of a new cluster may know the addresses of others that do not run yet.
    private static readonly TimeSpan ContactTimeout = TimeSpan.FromSeconds(5);

    private readonly long _started = timeProvider.GetTimestamp();
    private readonly long _run = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & long.MaxValue;
    private readonly Lock _lock = new();
    private Task? _catchingUp;

    public override Task WatchAccess(
        WatchAccessRequest request, IServerStreamWriter<WatchAccessResponse> responseStream, ServerCallContext context) =>
        lifetime.RunUntilStoppingAsync(context, async cancellationToken =>
        {
            await WaitForContactAsync(cancellationToken);
            await GetCatchUp().WaitAsync(cancellationToken);
            for ((long Keys, long Revocations)? sent = null; ;)
            {
                // A pending revocation is read before the keys, because it is forgotten when its key has left the pinset.
                var revoked = pending.Current;

                // In this order: the keys are in the pinset before the watcher stops missing them.
                var (changed, lacksKeys, access) = (closure.WhenChanged, closure.LacksKeys, state.Access.Current);
                var response = new WatchAccessResponse { Closed = access.IsClosed || lacksKeys, Run = _run };
                response.Version = access.Version + revoked.Version;
                var changes = sent?.Revocations == revoked.Version ? access.ListKeysChangedAfter(sent.Value.Keys) : null;
                response.Partial = changes is not null;
                foreach (var key in changes ?? access.Keys)
                {
                    if (access.Keys.TryGetValue(key, out var valid) && !revoked.Ids.Contains(key.FirstId))
                        response.Grants.Add(ToMessage(valid, access.Users[valid.User]));
                    else if (response.Partial)
                        response.Removed.Add(key.Hash);
                }

                sent = (access.Version, revoked.Version);
                await responseStream.WriteAsync(response, cancellationToken);
                await Task.WhenAny(access.WhenReplaced, changed, revoked.WhenAdded).WaitAsync(cancellationToken);
            }
        });

    public override Task<WatchAccessResponse> GetAccessVersion(WatchAccessRequest request, ServerCallContext context) =>
        Task.FromResult(new WatchAccessResponse { Run = _run, Version = state.Access.Current.Version + pending.Current.Version });

    public override Task<ReportKeyUsesResponse> ReportKeyUses(ReportKeyUsesRequest request, ServerCallContext context)
    {
        uses.Record(request.KeyIds);
        return Task.FromResult(new ReportKeyUsesResponse());
    }

    /// <summary>Delays the first list of an empty peer until another one can have announced that the cluster has keys.</summary>
    private async Task WaitForContactAsync(CancellationToken cancellationToken)
    {
        var remaining = ContactTimeout - timeProvider.GetElapsedTime(_started);
        if (remaining <= TimeSpan.Zero || !state.IsEmpty)
            return;
        var (timeout, namesPeers) = (Task.Delay(remaining, timeProvider, cancellationToken), network.NamesPeers);
        if (await Task.WhenAny(namesPeers, timeout) == timeout || await namesPeers)
            await await Task.WhenAny(closure.WhenContacted, timeout);
    }

    private Task GetCatchUp()
    {
        lock (_lock)
            return _catchingUp ??= state.Access.Current.IsClosed ? CatchUpAsync(lifetime.ApplicationStopping) : Task.CompletedTask;
    }

    /// <summary>Delays the first list until the peer knows which of its stored keys were revoked while it was down.</summary>
    private async Task CatchUpAsync(CancellationToken cancellationToken)
    {
        await network.NamesPeers.WaitAsync(cancellationToken);
        await catchUp.RunAsync(cancellationToken);
    }

    private static WatchAccessResponse.Types.Grant ToMessage(ApiKey key, User user) => new()
    {
        Hash = key.Hash,
        Caller = new Caller { User = user.Name, Role = (Role)user.Role, KeyId = key.Id },
        Expires = key.Expires?.ToMessage(),
        MaxRequestsPerSecond = user.MaxRequestsPerSecond,
        Suspended = user.Suspended is not null,
    };
}
