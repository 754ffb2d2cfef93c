using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Hosting.PublicApi;

/// <summary>Converts the fields that the messages about peers, copies and jobs share.</summary>
public static class OperationFields
{
    // Exact in JavaScript, and small enough that the sum of a thousand peers does not overflow.
    private const ulong MaxFigure = 1UL << 53;
    private const long MaxSeconds = 9_000_000_000;

    public static PeerName ToApi(this V1.NamedPeer peer) => new() { Id = ApiFields.FormatPeer(peer.Id), Name = peer.Name };

    public static Timestamp? ToApi(this V1.Time? time) => time?.ToDateTimeOffset().ToTimestamp();

    /// <summary>Converts a number that another peer has reported.</summary>
    public static long ToApi(this ulong figure) => (long)Math.Min(figure, MaxFigure);

    public static Timestamp? FromUnixSeconds(long seconds) => seconds > 0 ? new V1.Time { Seconds = seconds }.ToApi() : null;

    public static ByteString ParseOptionalPeer(string text) => text.Length == 0 ? ByteString.Empty : ApiFields.ParsePeer(text, "peer");

    public static IEnumerable<ByteString> ParsePeers(IEnumerable<string> texts, string field) =>
        texts.Select(text => ApiFields.ParsePeer(text, field)).Distinct();

    public static long ParseNanoseconds(Duration? duration, string field) =>
        duration is { Seconds: > 0, Nanos: >= 0 } or { Seconds: 0, Nanos: > 0 }
            ? (Math.Min(duration.Seconds, MaxSeconds) * Duration.NanosecondsPerSecond) + duration.Nanos
            : throw ApiStatus.InvalidArgument(field, "expected a positive duration, such as 600s");
}
