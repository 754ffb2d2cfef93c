using System.Globalization;
using Cluster.Hosting.Lifetime;
using Libp2p;

namespace Cluster.Consensus.PeerRpc;

/// <summary>
/// The number of uploads that a peer takes from one sender at a time, which it announces in identify. An upload holds its stream for as
/// long as its client sends, and further ones wait in the order of their arrival. The number therefore follows the memory as the gateway's
/// budget does, so that the gateway decides whose upload runs.
/// </summary>
public static class UploadStreams
{
    /// <summary>The number for a peer that announces none, which is all that v1.1.6 takes.</summary>
    public const int Default = 64;

    private const int Max = 4096;
    private const int StreamsOfOtherProtocols = 128;
    private const string Prefix = "/cluster-micro/upload-streams/";

    /// <summary>Returns the local number. It covers the large uploads of a sender of the same size, with both reserves.</summary>
    public static int GetLimit(MemoryBudget memory, ResourceLimits limits)
    {
        var wanted = (int)(memory.UploadBytes * 5 / 4 / MemoryBudget.BytesPerUpload);
        return Math.Max(Default, Math.Min(wanted, limits.InboundStreamsPerPeer - StreamsOfOtherProtocols));
    }

    public static string GetProtocol(int limit) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{limit}");

    /// <summary>Returns the number that a peer has announced among its protocols; null if there is none.</summary>
    public static int? Find(IEnumerable<string> protocols) =>
        protocols.FirstOrDefault(static protocol => protocol.StartsWith(Prefix, StringComparison.Ordinal)) is { } announced
        && int.TryParse(announced.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
            ? Math.Clamp(limit, Default, Max)
            : null;
}
