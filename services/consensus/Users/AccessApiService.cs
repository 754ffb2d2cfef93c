using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Grpc.Core;

namespace Cluster.Consensus.Users;

/// <summary>The contract <c>ipfscluster.v1.AccessService</c>.</summary>
public sealed class AccessApiService(PinStore state, IHostApplicationLifetime lifetime, ILoggerFactory loggers)
    : AccessService.AccessServiceBase
{
    private readonly ILogger _logger = loggers.CreateLogger("cluster");
    private readonly long _run = Random.Shared.NextInt64();

    public override Task WatchAccess(
        WatchAccessRequest request, IServerStreamWriter<WatchAccessResponse> responseStream, ServerCallContext context) =>
        _logger.WithErrorHandlingAsync(() => lifetime.RunUntilStoppingAsync(context, async cancellationToken =>
        {
            while (true)
            {
                var access = state.Access.Current;
                var response = new WatchAccessResponse { Closed = access.IsClosed, Run = _run, Version = access.Version };
                response.Grants.Add(access.Keys.Select(key => ToMessage(key, access.Users[key.User])));
                await responseStream.WriteAsync(response, cancellationToken);
                await access.WhenReplaced.WaitAsync(cancellationToken);
            }
        }));

    private static WatchAccessResponse.Types.Grant ToMessage(ApiKey key, User user) => new()
    {
        Hash = key.Hash,
        Caller = new Caller { User = user.Name, Role = (Role)user.Role },
        Expires = key.Expires?.ToMessage(),
        MaxRequestsPerSecond = user.MaxRequestsPerSecond,
    };
}
