using Cluster.Contracts;
using Cluster.Hosting.Batching;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using Libp2p;
using Libp2p.Transfers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>
/// Requests the status of single CIDs from one peer over a long-lived stream. Calls queued while a message is being sent go out in the next message; a single
/// call is sent immediately. Responses are independent, so that a slow one does not delay the others. Messages are those of <c>Tracker.Calls</c>,
/// length-prefixed.
/// </summary>
internal sealed class StatusStreamClient(PeerId peer, PeerRpcClient calls, TimeProvider clock)
{
    /// <summary>Name of the protocol, spoken by peers of this program.</summary>
    internal const string Protocol = "/cluster-micro/statuses/1.0.0";

    /// <summary>Bytes of a message at most: hundreds of statuses with long names and lists.</summary>
    internal const int MaxMessageBytes = 16 << 20;

    /// <summary>Maximum number of pending calls; further ones wait until their deadline.</summary>
    private const int MaxPendingCalls = 1024;

    private readonly Lock _lock = new();
    private Task<StatusStream>? _opening;

    /// <summary>Returns the status of one CID.</summary>
    /// <exception cref="ClusterException">The peer cannot be reached, does not respond in time, or responds with an error; unimplemented if it does not support the
    /// protocol.</exception>
    internal async ValueTask<V1.PinInfo> GetStatusAsync(Cid cid, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(calls.Limits.Call, clock, cancellationToken);
        try
        {
            for (var again = false; ; again = true)
            {
                var line = await LineAsync().WaitAsync(deadline.Token);
                try
                {
                    var question = new V1.TrackerCall { Status = new V1.TrackerStatusRequest { Cid = cid.ToByteString() } };
                    return (await line.Calls.CallAsync(question, deadline.Token)).Info;
                }
                catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable && e.Status.DebugException is IOException)
                {
                    // The stream was lost during the call. Retry once on a new one.
                    Drop(line);
                    if (again)
                        throw new IOException(e.Status.Detail, e);
                }
            }
        }
        catch (RpcException e)
        {
            throw e.StatusCode == StatusCode.PermissionDenied
                ? new ClusterException(ClusterErrorKind.NotTrusted, e.Status.Detail, e)
                : GrpcErrors.ToCluster(e, "tracker");
        }
        catch (ProtocolNotSupportedException e)
        {
            throw new ClusterException(ClusterErrorKind.Unimplemented, e.Message, e);
        }
        catch (Exception e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw PeerRpcErrors.ToClusterException(e);
        }
    }

    /// <summary>The line, or the one that is being opened; a new one when there is none that works.</summary>
    private Task<StatusStream> LineAsync()
    {
        lock (_lock)
        {
            if (_opening is null || _opening.IsFaulted || _opening.IsCanceled || _opening is { IsCompleted: true, Result.IsBroken: true })
                _opening = Task.Run(OpenAsync);
            return _opening;
        }
    }

    private void Drop(StatusStream line)
    {
        lock (_lock)
        {
            if (_opening is { IsCompletedSuccessfully: true } opened && opened.Result == line)
                _opening = null;
        }
    }

    private async Task<StatusStream> OpenAsync()
    {
        using var late = new Deadline(calls.Limits.IdleTimeout, clock, CancellationToken.None);
        return new StatusStream(await calls.Host.NewStreamAsync(peer, Protocol, late.Token), calls.Limits.IdleTimeout, clock);
    }

    /// <summary>An open stream and the calls on it. It is used until it breaks, and then never again.</summary>
    private sealed class StatusStream
    {
        private readonly PeerStream _stream;

        internal StatusStream(PeerStream stream, TimeSpan stall, TimeProvider clock)
        {
            _stream = stream;
            stream.Class = TrafficClass.Control;
            Calls = new(
                _ => new AsyncDuplexStreamingCall<V1.TrackerCallBatch, V1.TrackerCallResultBatch>(
                    new DelimitedMessageWriter<V1.TrackerCallBatch>(stream, stall, clock),
                    new DelimitedMessageReader<V1.TrackerCallResultBatch>(stream, V1.TrackerCallResultBatch.Parser, MaxMessageBytes),
                    Task.FromResult(Metadata.Empty), static () => Grpc.Core.Status.DefaultSuccess, static () => Metadata.Empty, () => stream.Reset()),
                BatchAdapters.Tracker,
                MaxPendingCalls);
        }

        internal BatchingClient<V1.TrackerCall, V1.TrackerCallBatch, V1.TrackerCallResult, V1.TrackerCallResultBatch> Calls { get; }

        internal bool IsBroken => _stream.Aborted.IsCancellationRequested;
    }
}
