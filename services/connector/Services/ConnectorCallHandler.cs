using Cluster.Connector.Uploads;
using Cluster.Contracts.V1;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Connector.Services;

/// <summary>Handles the pins, unpins and checks of one stream of batched calls.</summary>
/// <param name="pins">Reads and changes the pins of the IPFS daemon.</param>
/// <param name="isAwayAsync">Decides whether a request failed because the IPFS daemon is away.</param>
internal sealed class ConnectorCallHandler(PinKeeper pins, Func<KuboException, CancellationToken, Task<bool>> isAwayAsync)
    : IDisposable
{
    /// <summary>Maximum number of calls of a stream without a result; further ones are rejected with RESOURCE_EXHAUSTED.</summary>
    public const int MaxPendingCalls = 65_536;

    /// <summary>Maximum number of pins and unpins sent to the IPFS daemon at a time. The tracker's <c>concurrent_pins</c> is much lower.</summary>
    private const int MaxConcurrentChanges = 512;

    /// <summary>Maximum number of checks sent to the IPFS daemon at a time.</summary>
    private const int MaxConcurrentChecks = 32;

    private readonly SemaphoreSlim _changes = new(MaxConcurrentChanges);
    private readonly SemaphoreSlim _checks = new(MaxConcurrentChecks);

    public void Dispose()
    {
        _changes.Dispose();
        _checks.Dispose();
    }

    /// <summary>Handles a call.</summary>
    /// <param name="call">The call.</param>
    /// <param name="sendInterim">Sends the progress of a pin.</param>
    /// <param name="cancellationToken">Cancelled by the client.</param>
    public async ValueTask<ConnectorCallResult> HandleAsync(ConnectorCall call, Action<ConnectorCallResult> sendInterim, CancellationToken cancellationToken)
    {
        var slots = call.CallCase == ConnectorCall.CallOneofCase.Status ? _checks : _changes;
        await slots.WaitAsync(cancellationToken);
        try
        {
            switch (call.CallCase)
            {
                case ConnectorCall.CallOneofCase.Pin when call.Pin is { ReplacesRecursive: true, MaxDepth: 0 }:
                    await pins.TryUnpinAsync(new() { Cid = call.Pin.Cid, KeepRoot = true }, cancellationToken);
                    return new ConnectorCallResult { Done = new Empty() };
                case ConnectorCall.CallOneofCase.Pin:
                    await pins.PinAsync(ConnectorMapper.Pin(call.Pin), new ProgressSender(call.Id, sendInterim), cancellationToken);
                    return new ConnectorCallResult { Done = new Empty() };
                case ConnectorCall.CallOneofCase.Unpin:
                    return await pins.TryUnpinAsync(call.Unpin, cancellationToken)
                        ? new ConnectorCallResult { Done = new Empty() }
                        : new ConnectorCallResult { Status = await pins.GetStatusAsync(new() { Cid = call.Unpin.Cid }, cancellationToken) };
                case ConnectorCall.CallOneofCase.Status:
                    return new ConnectorCallResult { Status = await pins.GetStatusAsync(call.Status, cancellationToken) };
                default:
                    throw GrpcErrors.BadArgument("the call is empty");
            }
        }
        catch (KuboException e)
        {
            var result = GrpcErrors.ToResult(e);
            if (await isAwayAsync(e, cancellationToken))
                result.Error.Code = (int)StatusCode.Unavailable;
            return result;
        }
        finally
        {
            slots.Release();
        }
    }

    private sealed class ProgressSender(ulong id, Action<ConnectorCallResult> sendInterim) : IProgress<KuboPinProgress>
    {
        public void Report(KuboPinProgress value) => sendInterim(new ConnectorCallResult { Id = id, Progress = ConnectorMapper.Progress(value) });
    }
}
