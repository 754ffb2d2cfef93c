using GoRpc.Msgpack;
using Libp2p;
using Libp2p.Transfers;

namespace GoRpc;

/// <summary>Access rule of a method.</summary>
public enum RpcPolicy
{
    /// <summary>Any peer that holds the secret.</summary>
    Open,

    /// <summary>Peers that this one trusts.</summary>
    Trusted,

    /// <summary>The peer itself only: known by name, refused to everyone.</summary>
    Closed,
}

/// <summary>One method of the table that a peer serves.</summary>
public abstract class RpcMethod(ServiceId id, RpcPolicy policy)
{
    /// <summary>Service and name.</summary>
    public ServiceId Id { get; } = id;

    /// <summary>Access rule.</summary>
    public RpcPolicy Policy { get; } = policy;

    /// <summary>Rank of the replies on a full connection.</summary>
    public virtual TrafficClass Class => TrafficClass.Waiting;

    internal abstract Task ServeAsync(PeerId caller, MsgpackStream values, RpcServerOptions limits, CancellationToken cancellation);
}

/// <summary>A method that exists, but not for others.</summary>
public sealed class ClosedMethod(ServiceId id) : RpcMethod(id, RpcPolicy.Closed)
{
    internal override Task ServeAsync(PeerId caller, MsgpackStream values, RpcServerOptions limits, CancellationToken cancellation) =>
        throw new InvalidOperationException("closed methods are refused before they are served");
}

/// <summary>A method with one argument and one reply.</summary>
/// <param name="id">Service and name.</param>
/// <param name="policy">Access rule.</param>
/// <param name="decode">Reads the argument.</param>
/// <param name="write">Writes the reply.</param>
/// <param name="zero">The zero value of the reply, which follows an error.</param>
/// <param name="run">The method. The message of an exception is sent to the caller. Its token is cancelled by the deadline or the caller.</param>
/// <param name="deadline">Maximum duration; null for none.</param>
public sealed class UnaryMethod<TArgument, TReply>(
    ServiceId id, RpcPolicy policy, Decode<TArgument> decode, Action<MsgpackWriter, TReply> write, Action<MsgpackWriter> zero,
    Func<PeerId, TArgument, CancellationToken, ValueTask<TReply>> run, TimeSpan? deadline = null) : RpcMethod(id, policy)
{
    /// <inheritdoc/>
    public override TrafficClass Class => TrafficClass.Control;

    internal override async Task ServeAsync(PeerId caller, MsgpackStream values, RpcServerOptions limits, CancellationToken cancellation)
    {
        TArgument argument;
        try
        {
            (var has, argument) = await RpcServer.ReadRequestAsync(values, decode, limits, cancellation).ConfigureAwait(false);
            if (!has)
            {
                RpcServer.WriteError(values, Id, "EOF", CallErrorKind.Application, null);
                return;
            }
        }
        catch (MsgpackException undecodable)
        {
            RpcServer.WriteError(values, Id, undecodable.Message, CallErrorKind.Server, null);
            return;
        }
        using var call = new CallCancellation(deadline, limits.Time, cancellation);
        try
        {
            var running = run(caller, argument, call.Token);
            // A FIN of the caller cancels the method, as a reset does.
            var reply = running.IsCompleted ? await running.ConfigureAwait(false) : await WatchedAsync(values, running, call).ConfigureAwait(false);
            RpcServer.WriteHeader(values, Id);
            write(values.Writer, reply);
        }
        catch (OperationCanceledException) when (call.Token.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            RpcServer.WriteError(values, Id, call.ContextError, CallErrorKind.Application, zero);
        }
        catch (Exception failure) when (failure is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            RpcServer.WriteError(values, Id, failure.Message, CallErrorKind.Application, zero);
        }
    }

    private static async Task<TReply> WatchedAsync(MsgpackStream values, ValueTask<TReply> running, CallCancellation call)
    {
        var watching = values.WatchAsync(_ => call.CancelByCaller());
        try
        {
            return await running.ConfigureAwait(false);
        }
        finally
        {
            values.EndWatch();
            await watching.ConfigureAwait(false);
        }
    }
}

/// <summary>A method with a stream of arguments and a stream of replies.</summary>
/// <param name="id">Service and name.</param>
/// <param name="policy">Access rule.</param>
/// <param name="decode">Reads an argument.</param>
/// <param name="write">Writes a reply.</param>
/// <param name="run">The method. The message of an exception ends the stream.</param>
public sealed class DuplexStreamingMethod<TArgument, TReply>(
    ServiceId id, RpcPolicy policy, Decode<TArgument> decode, Action<MsgpackWriter, TReply> write,
    Func<PeerId, IAsyncEnumerable<TArgument>, CancellationToken, IAsyncEnumerable<TReply>> run) : RpcMethod(id, policy)
{
    /// <summary>Returns the <see cref="ResponseHeader.Cause"/> of an exception of the method.</summary>
    public Func<Exception, string>? GetCause { get; init; }

    internal override async Task ServeAsync(PeerId caller, MsgpackStream values, RpcServerOptions limits, CancellationToken cancellation)
    {
        try
        {
            await foreach (var reply in run(caller, Arguments(values, cancellation), cancellation).WithCancellation(cancellation).ConfigureAwait(false))
            {
                RpcServer.WriteHeader(values, Id);
                write(values.Writer, reply);
                await RpcServer.FlushAsync(values, limits, cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is not OperationCanceledException and not IOException && !cancellation.IsCancellationRequested)
        {
            RpcServer.WriteError(values, Id, failure.Message, CallErrorKind.Application, null, GetCause?.Invoke(failure));
        }
    }

    private async IAsyncEnumerable<TArgument> Arguments(
        MsgpackStream values, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        while (true)
        {
            var (has, argument) = await values.TryReadAsync(decode, cancellation).ConfigureAwait(false);
            if (!has) yield break;
            yield return argument;
        }
    }
}
