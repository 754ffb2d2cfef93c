using System.Text.Json;
using KuboRpc;
using KuboRpc.Json;

namespace Cluster.Fuzzing.KuboRpc;

/// <summary>The reports of an IPFS daemon on its network and its requests.</summary>
public static class KuboNetworkTarget
{
    private static readonly Action<JsonElement>[] Readers =
    [
        static root => KuboNetworkParser.ReadReachability(root),
        static root => KuboNetworkParser.CountDhtPeers(root),
        static root => KuboNetworkParser.ReadSettings(root),
        static root => KuboRequestParser.Read(root, "ours"),
        static root => Check.That(KuboNetworkParser.ReadAnnouncements(root) is null or { WaitingCids: >= 0 }, "a negative queue"),
    ];

    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        foreach (var read in Readers)
        {
            try
            {
                using var document = JsonFields.Parse(input.ToArray());
                read(document.RootElement);
            }
            catch (InvalidKuboResponseException)
            {
                // No report.
            }
        }
    }
}
