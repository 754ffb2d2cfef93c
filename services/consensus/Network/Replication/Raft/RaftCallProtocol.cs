using System.Buffers.Binary;
using System.Text;
using Libp2p;
using Libp2p.Encodings;
using Libp2p.Transfers;

namespace Cluster.Consensus.RaftReplication;

/// <summary>What one peer asks of another.</summary>
internal enum RaftCall : byte
{
    /// <summary>Commit an entry; answered with the index up to which the leader has applied the log.</summary>
    Commit = 1,

    /// <summary>Add a member.</summary>
    AddPeer = 2,

    /// <summary>Remove a member.</summary>
    RemovePeer = 3,

    /// <summary>Say how the peer sees the cluster (<see cref="RaftPeerView"/>).</summary>
    Describe = 4,

    /// <summary>Look whether the peer is still a member.</summary>
    CheckMembership = 5,

    /// <summary>Confirm the leadership; answered with the index that a reader must have applied.</summary>
    Synchronize = 6,
}

/// <summary>How a call ended.</summary>
internal enum RaftCallResult : byte
{
    /// <summary>Done.</summary>
    Done = 0,

    /// <summary>Not begun: the peer does not lead.</summary>
    NotLeader = 1,

    /// <summary>The outcome is not known: the peer stopped to lead, or found no majority in time.</summary>
    Unknown = 2,

    /// <summary>Refused; the text says why.</summary>
    Refused = 3,
}

/// <summary>An answer.</summary>
/// <param name="Result">How it ended.</param>
/// <param name="Index">An index of the log, if there is one to tell.</param>
/// <param name="Text">For people.</param>
internal readonly record struct RaftCallAnswer(RaftCallResult Result, long Index = 0, string Text = "");

/// <summary>
/// Client and server of <c>/cluster-micro/raft-calls/1.0.0</c>, by which members reach the leader. One call on a stream: a frame with the kind and its argument, then
/// one with the result, an index and a text.
/// </summary>
internal sealed class RaftCallProtocol : IDisposable
{
    /// <summary>Name of the protocol, spoken by peers of this program.</summary>
    internal const string Protocol = "/cluster-micro/raft-calls/1.0.0";

    private const int MaxCallBytes = 8 << 20;
    private const int MaxAnswerBytes = 64 << 10;
    private const int MaxCallsPerPeer = 64;
    private const int PieceBytes = 32 << 10;

    private readonly Libp2pHost _host;
    private readonly Func<PeerId, RaftCall, ReadOnlyMemory<byte>, CancellationToken, Task<RaftCallAnswer>> _serve;

    /// <param name="host">Its handler of the protocol is this object's until it is disposed of.</param>
    /// <param name="serve">Answers calls.</param>
    internal RaftCallProtocol(Libp2pHost host, Func<PeerId, RaftCall, ReadOnlyMemory<byte>, CancellationToken, Task<RaftCallAnswer>> serve)
    {
        _host = host;
        _serve = serve;
        host.Handle(Protocol, ServeAsync, MaxCallsPerPeer);
    }

    /// <inheritdoc/>
    public void Dispose() => _host.RemoveHandler(Protocol);

    /// <summary>Calls a peer.</summary>
    /// <exception cref="IOException">It cannot be reached or does not answer; a commit may have taken place.</exception>
    internal Task<RaftCallAnswer> CallAsync(PeerId peer, RaftCall call, ReadOnlyMemory<byte> argument, CancellationToken cancellationToken) =>
        CallAsync(_host, peer, call, argument, null, cancellationToken);

    /// <summary>Calls a peer, and counts the sending of a long argument as progress.</summary>
    internal Task<RaftCallAnswer> CallAsync(PeerId peer, RaftCall call, ReadOnlyMemory<byte> argument, RaftProgress progress, CancellationToken cancellationToken) =>
        CallAsync(_host, peer, call, argument, progress, cancellationToken);

    /// <inheritdoc cref="CallAsync(PeerId, RaftCall, ReadOnlyMemory{byte}, CancellationToken)"/>
    internal static Task<RaftCallAnswer> CallAsync(Libp2pHost host, PeerId peer, RaftCall call, ReadOnlyMemory<byte> argument, CancellationToken cancellationToken) =>
        CallAsync(host, peer, call, argument, null, cancellationToken);

    private static async Task<RaftCallAnswer> CallAsync(
        Libp2pHost host, PeerId peer, RaftCall call, ReadOnlyMemory<byte> argument, RaftProgress? progress, CancellationToken cancellationToken)
    {
        await using var stream = await host.NewStreamAsync(peer, Protocol, cancellationToken);
        stream.Class = TrafficClass.Control;
        var frame = new byte[1 + argument.Length];
        frame[0] = (byte)call;
        argument.CopyTo(frame.AsMemory(1));
        await SendAsync(stream, frame, progress, cancellationToken);
        if (await stream.Input.ReadFrameBytesAsync(MaxAnswerBytes, cancellationToken) is not { Length: >= 9 } answer)
            throw new IOException($"{peer} ended the call without an answer");
        return new RaftCallAnswer((RaftCallResult)answer[0], BinaryPrimitives.ReadInt64LittleEndian(answer.AsSpan(1)), Encoding.UTF8.GetString(answer.AsSpan(9)));
    }

    private static async Task SendAsync(PeerStream stream, byte[] frame, RaftProgress? progress, CancellationToken cancellationToken)
    {
        try
        {
            stream.Output.Advance(UVarint.Write(stream.Output.GetSpan(UVarint.MaxLength), (ulong)frame.Length));
            for (var at = 0; at < frame.Length; at += PieceBytes)
            {
                var piece = frame.AsMemory(at, Math.Min(PieceBytes, frame.Length - at));
                await stream.Output.WriteAsync(piece, cancellationToken);
                progress?.Add(piece.Length);
            }
        }
        catch
        {
            stream.Reset();
            throw;
        }

        await stream.CloseWriteAsync();
    }

    private async Task ServeAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        stream.Class = TrafficClass.Control;
        if (await stream.Input.ReadFrameBytesAsync(MaxCallBytes, cancellationToken) is not { Length: > 0 } call)
            return;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stream.Aborted, cancellationToken);
        var answer = await _serve(stream.RemotePeer, (RaftCall)call[0], call.AsMemory(1), ending.Token);
        var frame = new byte[9 + Encoding.UTF8.GetByteCount(answer.Text)];
        frame[0] = (byte)answer.Result;
        BinaryPrimitives.WriteInt64LittleEndian(frame.AsSpan(1), answer.Index);
        Encoding.UTF8.GetBytes(answer.Text, frame.AsSpan(9));
        stream.Output.WriteFrame(frame);
        await stream.CloseWriteAsync();
    }
}
