using Cluster.Contracts;
using Cluster.Hosting.Clients;
using Cluster.Hosting.PublicApi;
using Cluster.Hosting.Workers;
using Grpc.Core;
using PinResult = Cluster.Contracts.Api.V1.PinResult;

namespace Cluster.Consensus;

/// <summary>Runs the parts of an API call that can fail on their own, such as an item of a batch or a count that callers share.</summary>
internal sealed class ApiSteps(TimeProvider timeProvider, ILogger logger)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>Runs a step within the time limit of an ordinary call.</summary>
    public Task<T> RunAsync<T>(string name, Func<CancellationToken, Task<T>> step, CancellationToken cancellationToken) =>
        RunAsync(name, ApiTimeout.Call.ToTimeSpan(), step, cancellationToken);

    /// <summary>Runs a step within a time limit.</summary>
    /// <exception cref="RpcException">The step has failed, for any reason.</exception>
    public async Task<T> RunAsync<T>(
        string name, TimeSpan limit, Func<CancellationToken, Task<T>> step, CancellationToken cancellationToken)
    {
        // A step may read the whole pinset before it first waits, and its caller may not want to wait for that.
        await Task.Yield();
        using var deadline = new Deadline(limit, timeProvider, cancellationToken);
        try
        {
            return await step(deadline.Token);
        }
        catch (Exception error)
        {
            throw deadline.HasExpired ? ServiceErrors.DeadlineExceeded(name, limit) : Translate(error);
        }
    }

    /// <summary>Runs a step that callers share. Only the stop of this service cancels it, so they are told to try again.</summary>
    public async Task<T> RunSharedAsync<T>(string name, Func<CancellationToken, Task<T>> step, CancellationToken stopping)
    {
        try
        {
            return await RunAsync(name, step, stopping);
        }
        catch (RpcException) when (stopping.IsCancellationRequested)
        {
            throw ApiStatus.Create(StatusCode.Unavailable, ErrorCause.ServiceRestarting, "a service of this peer is stopping, try again");
        }
    }

    /// <summary>Sends a read to another service of this peer. While that restarts, it is sent again until the API call ends.</summary>
    public async Task<TResponse> ReadAsync<TRequest, TResponse>(
        Func<TRequest, CallOptions, AsyncUnaryCall<TResponse>> method, TRequest request, ServerCallContext context)
    {
        while (true)
        {
            try
            {
                using var call = method(request, new(cancellationToken: context.CancellationToken));
                return await call;
            }
            catch (RpcException error) when (ServiceErrors.IsConnectionError(error))
            {
                await Task.Delay(RetryDelay, timeProvider, context.CancellationToken);
            }
        }
    }

    /// <summary>Checks one CID of a batch that changes nothing. A refusal becomes the error of that item.</summary>
    public PinResult CheckItem(string cid, Func<Ipld.Cid, PinResult> check)
    {
        try
        {
            var result = check(ApiFields.ParseCid(cid, "cids").ToCid());
            result.Cid = cid;
            return result;
        }
        catch (Exception error) when (error is ClusterException or RpcException)
        {
            return new() { Cid = cid, Error = ApiStatus.ToPinError(Translate(error)) };
        }
    }

    /// <summary>Returns the error that a client would get if the exception ended its call.</summary>
    public RpcException Translate(Exception error) => error as RpcException ?? GrpcErrors.ItemOf(error, logger).ToException();
}
