using Google.Protobuf;
using Libp2p.Transfers;

namespace Cluster.Consensus.PeerCalls;

/// <summary>Which other peers may call a method.</summary>
public enum PeerAccess
{
    /// <summary>Only trusted peers may call.</summary>
    Trusted,

    /// <summary>Peers whose copies count may call. That includes untrusted peers in a cluster that pins only on those.</summary>
    Holders,

    /// <summary>Every peer may call, and the handler decides what to tell it.</summary>
    Anyone,
}

/// <summary>
/// The limits of a call between peers. On the wire a call is one libp2p stream with one length-prefixed request, followed by one
/// length-prefixed response or, for a streaming method, by any number of them.
/// </summary>
public abstract class PeerMethod
{
    /// <summary>The libp2p protocol ID, such as <c>/cluster-micro/counts/1.0.0</c>.</summary>
    public required string Protocol { get; init; }

    public int MaxRequestBytes { get; init; } = 64 << 10;

    public int MaxResponseBytes { get; init; } = 4 << 20;

    /// <summary>
    /// The time limit of a call, or of each response of a streaming method. A call may queue for as long before. For a transfer, it limits
    /// only the time in which no byte moves.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>The rank of the call's bytes on a full connection.</summary>
    public TrafficClass Class { get; init; } = TrafficClass.Control;

    /// <summary>Whether a call carries so much that it has a <see cref="TransferWatch"/> in place of a deadline.</summary>
    public bool IsTransfer => Class != TrafficClass.Control;

    /// <summary>The number of calls of one peer that are served at a time. Callers queue below it, so it must never shrink.</summary>
    public required int MaxStreamsPerPeer { get; init; }

    public PeerAccess Access { get; init; } = PeerAccess.Trusted;

    /// <summary>Whether a call has any number of responses instead of exactly one.</summary>
    public bool IsStreaming { get; init; }
}

/// <summary>Declares a call between peers. The caller and the handler share one static instance.</summary>
public sealed class PeerMethod<TRequest, TResponse> : PeerMethod
    where TRequest : class
    where TResponse : class
{
    public required FrameCodec<TRequest> Request { get; init; }

    public required FrameCodec<TResponse> Response { get; init; }

    /// <summary>Tells the requests of a transfer whose responses are <see cref="TrafficClass.Background"/>, if only some are.</summary>
    public Func<TRequest, bool>? IsBackground { get; init; }

    /// <summary>The response for a caller that may not call. Without one, the stream of such a caller is reset.</summary>
    public PeerRefusal<TRequest, TResponse>? Refusal { get; init; }
}

/// <summary>The response to a caller that is not trusted. Each released protocol has its own encoding for it.</summary>
/// <param name="Reason">The message of the caller's <see cref="PeerFailure.NotTrusted"/>.</param>
/// <param name="Create">Creates the response that the server sends.</param>
/// <param name="Matches">Recognizes that response at the caller.</param>
public sealed record PeerRefusal<TRequest, TResponse>(string Reason, Func<TRequest, TResponse> Create, Func<TResponse, bool> Matches);

/// <summary>Converts a message to the bytes of a frame and back.</summary>
/// <param name="Encode">Returns the bytes of a message.</param>
/// <param name="Decode">Parses the bytes, and throws an <see cref="IOException"/> if they are malformed.</param>
public sealed record FrameCodec<T>(Func<T, byte[]> Encode, Func<byte[], T> Decode);

/// <summary>Creates the codecs of messages.</summary>
public static class FrameCodec
{
    /// <summary>The codec of a message that is its bytes.</summary>
    public static FrameCodec<byte[]> Bytes { get; } = new(static bytes => bytes, static bytes => bytes);

    /// <summary>Returns the codec of a protobuf message.</summary>
    public static FrameCodec<T> Of<T>(MessageParser<T> parser)
        where T : IMessage<T> => new(static message => message.ToByteArray(), parser.ParseFrom);
}
