using System.Text;
using Cluster.Model;
using Cluster.Model.PinningService;

namespace Cluster.Fuzzing.ModelTargets;

/// <summary>The mark in the metadata of a pin, which can be any text. An accepted mark reads back the same.</summary>
public static class MarkTarget
{
    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        if (MarkCodec.Read(Metadata.From([new(RequestedContent.Key, Encoding.UTF8.GetString(input))])) is not { } mark)
            return;
        Check.That(mark is not PinMark.Postponed { ExpirySeconds: <= 0 }, "a postponed expiry is no time");
        Check.That(mark is not PinMark.Requested { Content.IsDefined: false }, "a mark of requests names no content");
        Check.That(MarkCodec.Read(MarkCodec.Write(null, mark)) == mark, "a mark reads back as another");
    }
}
