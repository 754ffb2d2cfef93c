using Cluster.Contracts.Api.V1;
using Cluster.Fuzzing;
using Google.Protobuf;

namespace Cluster.Contracts.Tests;

/// <summary>
/// A response with blocks, which must be read or rejected as protobuf does. Only large blocks are treated differently, and nearly
/// all mutations would hit their data. In the input, a single <see cref="Filler"/> therefore stands for <see cref="RunBytes"/> of them.
/// </summary>
internal static class PooledBlocksTarget
{
    /// <summary>The byte that stands for a run.</summary>
    public const byte Filler = 0xa5;

    /// <summary>The length of a run, which is that of the smallest pooled block.</summary>
    public const int RunBytes = 64 << 10;

    private const int MaxRuns = 4;

    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        var bytes = Expand(input);
        var parsed = TryParse(() => PooledBlocks.Parse(bytes));
        Check.That(Equals(parsed, TryParse(() => ReadBlocksResponse.Parser.ParseFrom(bytes))), "protobuf reads the message differently");
        if (parsed is not null)
            PooledBlocks.Release(parsed.Blocks);
    }

    private static byte[] Expand(ReadOnlySpan<byte> input)
    {
        var bytes = new byte[input.Length + (Math.Min(input.Count(Filler), MaxRuns) * (RunBytes - 1))];
        var rest = bytes.AsSpan();
        while (rest.Length > input.Length)
        {
            var index = input.IndexOf(Filler);
            input[..index].CopyTo(rest);
            rest.Slice(index, RunBytes).Fill(Filler);
            rest = rest[(index + RunBytes)..];
            input = input[(index + 1)..];
        }

        input.CopyTo(rest);
        return bytes;
    }

    private static ReadBlocksResponse? TryParse(Func<ReadBlocksResponse> parse)
    {
        try
        {
            return parse();
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
