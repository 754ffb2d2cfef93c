using System.Buffers;
using System.IO.Pipelines;
using GoRpc.Msgpack;
using Libp2p;
using Libp2p.Transfers;

namespace GoRpc;

/// <summary>Serves calls of other peers, one per stream: finds the method, checks the access, reads the argument.</summary>
public sealed class RpcServer
{
    /// <summary>Bytes that extend the time for a request. Any peer may send one, so single bytes must not keep a stream open.</summary>
    private const int MinRequestProgress = 1024;

    private readonly Dictionary<ServiceId, RpcMethod> methods;
    private readonly HashSet<string> services;
    private readonly Func<PeerId, bool> isTrusted;
    private readonly RpcServerOptions limits;
    private readonly bool countsCalls = RpcServerMetrics.IsEnabled;

    /// <param name="methods">All methods, closed ones too.</param>
    /// <param name="trusts">Whether a caller may use the trusted ones.</param>
    /// <param name="limits">Times that a call's parts may take; the usual ones if none are given.</param>
    public RpcServer(IEnumerable<RpcMethod> methods, Func<PeerId, bool> trusts, RpcServerOptions? limits = null)
    {
        this.methods = methods.ToDictionary(method => method.Id);
        services = [.. this.methods.Keys.Select(id => id.Name)];
        this.isTrusted = trusts;
        this.limits = limits ?? new RpcServerOptions();
    }

    /// <summary>Serves one stream and closes the write side. A reset by the caller cancels the method.</summary>
    /// <param name="caller">The authenticated peer.</param>
    /// <param name="stream">Completing its output sends FIN; with an exception, a reset.</param>
    /// <param name="cancellation">Cancels the call; the caller receives a reset.</param>
    public Task ServeAsync(PeerId caller, IDuplexPipe stream, CancellationToken cancellation) => ServeAsync(caller, stream, null, cancellation);

    /// <summary>Serves one stream, or rejects it with an error.</summary>
    /// <param name="caller">The authenticated peer.</param>
    /// <param name="stream">The stream.</param>
    /// <param name="refusal">Error message for a rejected call; null to serve it.</param>
    /// <param name="cancellation">Cancels the call; the caller receives a reset.</param>
    public Task ServeAsync(PeerId caller, IDuplexPipe stream, string? refusal, CancellationToken cancellation) =>
        ServeAsync(caller, stream, refusal, null, cancellation);

    /// <summary>The same, and passes the <see cref="RpcMethod.Class"/> to <paramref name="classify"/> before the method runs.</summary>
    public async Task ServeAsync(PeerId caller, IDuplexPipe stream, string? refusal, Action<TrafficClass>? classify, CancellationToken cancellation)
    {
        var values = new MsgpackStream(stream);
        try
        {
            await HandleCallAsync(caller, values, refusal, classify, cancellation).ConfigureAwait(false);
            await FlushAsync(values, limits, cancellation).ConfigureAwait(false);
            await stream.Output.CompleteAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            await stream.Output.CompleteAsync(failure).ConfigureAwait(false);
            if (failure is not OperationCanceledException and not IOException) throw;
        }
        finally
        {
            await stream.Input.CompleteAsync().ConfigureAwait(false);
            values.ReceiveBuffer.Release();
        }
    }

    internal static void WriteHeader(MsgpackStream values, ServiceId id) => new ResponseHeader(id, "", CallErrorKind.Application).Write(values.Writer);

    internal static void WriteError(
        MsgpackStream values, ServiceId id, string error, CallErrorKind kind, Action<MsgpackWriter>? zero, string? cause = null)
    {
        new ResponseHeader(id, error, kind) { Cause = cause }.Write(values.Writer);
        if (zero is null) values.Writer.Nil();
        else zero(values.Writer);
    }

    /// <summary>The header before each reply of a method that does not fail.</summary>
    internal static byte[] SuccessHeader(ServiceId id)
    {
        var header = new ArrayBufferWriter<byte>();
        new ResponseHeader(id, "", CallErrorKind.Application).Write(new MsgpackWriter(header));
        return header.WrittenSpan.ToArray();
    }

    /// <summary>Reads a part of the request, which must be small and keep arriving.</summary>
    internal static async ValueTask<(bool Has, T Value)> ReadRequestAsync<T>(
        MsgpackStream values, Decode<T> decode, RpcServerOptions limits, CancellationToken cancellation)
    {
        while (true)
        {
            var before = values.ReceiveBuffer.Unread.Length;
            using var late = new CancellationTokenSource(limits.Request, limits.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
            try
            {
                return await values.TryReadAsync(decode, either.Token, MsgpackStream.MaxRequest).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                if (values.ReceiveBuffer.Unread.Length - before < MinRequestProgress)
                    throw new IOException($"no request received within {limits.Request.TotalSeconds:0} s");
            }
        }
    }

    /// <summary>Sends buffered data; fails if the caller does not read for too long.</summary>
    internal static async ValueTask FlushAsync(MsgpackStream values, RpcServerOptions limits, CancellationToken cancellation)
    {
        if (!values.HasPending) return;
        using var stalled = new CancellationTokenSource(limits.WriteTimeout, limits.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stalled.Token, cancellation);
        try
        {
            await values.FlushAsync(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"the caller read nothing for {limits.WriteTimeout.TotalSeconds:0} s");
        }
    }

    private async Task HandleCallAsync(PeerId caller, MsgpackStream values, string? refusal, Action<TrafficClass>? classify, CancellationToken cancellation)
    {
        ServiceId id;
        try
        {
            (var has, id) = await ReadRequestAsync(values, ServiceId.Read, limits, cancellation).ConfigureAwait(false);
            if (!has) throw new MsgpackException("EOF");
        }
        catch (MsgpackException unreadable)
        {
            WriteError(values, default, "error reading service ID: " + unreadable.Message, CallErrorKind.Server, null);
            return;
        }
        if (!services.Contains(id.Name))
        {
            WriteError(values, id, "rpc: can't find service " + id.Name, CallErrorKind.Server, null);
        }
        else if (!methods.TryGetValue(id, out var method))
        {
            WriteError(values, id, "rpc: can't find method " + id.Method, CallErrorKind.Server, null);
        }
        else if (method.Policy == RpcPolicy.Closed || (method.Policy == RpcPolicy.Trusted && !isTrusted(caller)))
        {
            WriteError(values, id, $"client does not have permissions to call {id}", CallErrorKind.Authorization, null);
        }
        else if (refusal is not null)
        {
            WriteError(values, id, refusal, CallErrorKind.Application, null);
        }
        else
        {
            classify?.Invoke(method.Class);
            long started = limits.Time.GetTimestamp();
            try
            {
                await method.ServeAsync(caller, values, limits, cancellation).ConfigureAwait(false);
            }
            finally
            {
                if (countsCalls) RpcServerMetrics.Record(id, limits.Time.GetElapsedTime(started), values.Received, values.Sent);
            }
        }
    }
}
