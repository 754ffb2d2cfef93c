using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.Telemetry;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Pins;

/// <summary>Sends the writes of a batch over one stream, so that they share commits and need no task and timer for each.</summary>
internal sealed class PinCallBatch(ServiceClients peer, int count)
{
    // Bounds the calls that consensus holds for all batches.
    private static readonly SemaphoreSlim Streams = new(16);

    private readonly CallResult?[] _results = new CallResult?[count];

    /// <summary>Sends the calls that a function creates from the numbers of the items. It leaves an item out with null.</summary>
    public async Task SendAsync(Func<int, Call?> createCall, CancellationToken cancellationToken)
    {
        await Streams.WaitAsync(cancellationToken);
        try
        {
            var deadline = peer.Time.GetUtcNow().UtcDateTime + ServiceClients.CallDeadline;
            using var stream = peer.Cluster.Calls(null, deadline, cancellationToken);
            foreach (var message in CreateMessages(createCall))
                await stream.RequestStream.WriteAsync(message, cancellationToken);
            await stream.RequestStream.CompleteAsync();
            await foreach (var message in stream.ResponseStream.ReadAllAsync(cancellationToken))
            {
                foreach (var result in message.Results)
                    _results[result.Id - 1] = result;
            }
        }
        catch (Exception error) when (IsInterruption(error) && !cancellationToken.IsCancellationRequested)
        {
            // The items without a result become single calls, which outlast a restart of the service or report their own error.
        }
        finally
        {
            Streams.Release();
        }
    }

    /// <summary>Returns the pin of an item; null if it is still to be written.</summary>
    /// <exception cref="RpcException">The item has failed.</exception>
    public Pin? GetPin(int index) =>
        _results[index]?.Error is { } error ? throw error.ToException() : _results[index]?.Pin;

    /// <summary>Returns whether an item has failed because its CID is not in the pinset.</summary>
    public bool IsNotFound(int index) => _results[index]?.Error?.GetCause() == ErrorCause.NotPinned;

    private static bool IsInterruption(Exception error) =>
        error is IOException or OperationCanceledException or RpcException { StatusCode: not StatusCode.DeadlineExceeded };

    private List<CallBatch> CreateMessages(Func<int, Call?> createCall)
    {
        var (messages, room, caller, trace) = (new List<CallBatch>(), 0, CurrentCaller.Value, Tracing.CurrentContext ?? "");
        for (var i = 0; i < _results.Length; i++)
        {
            try
            {
                if (createCall(i) is not { } call)
                    continue;
                (call.Id, call.Caller, call.TraceParent) = ((ulong)i + 1, caller, trace);
                if (room <= 0)
                {
                    messages.Add(new());
                    room = MessagePages.PageBytes;
                }

                messages[^1].Calls.Add(call);
                room -= call.CalculateSize();
            }
            catch (RpcException error)
            {
                _results[i] = new() { Error = error.ToItemError() };
            }
        }

        return messages;
    }
}
