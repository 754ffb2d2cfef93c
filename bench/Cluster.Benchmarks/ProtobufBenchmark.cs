using Cluster.Contracts.V1;
using Google.Protobuf;
using Ipld;

namespace Cluster.Benchmarks;

/// <summary>Measures the cursor that our own codecs read protobuf with, compared with the two ways of Google.Protobuf.</summary>
internal static class ProtobufBenchmark
{
    private static long _sum;

    public static void Run()
    {
        var id = ByteString.CopyFrom(new byte[38]);
        Compare("pin", 200_000, new Pin { Cid = id, Allocations = { id, id, id }, MaxDepth = -1, Author = "alice" });
        Compare("256 KiB of bytes", 2000, new Pin { Cid = id, Reference = ByteString.CopyFrom(new byte[256 << 10]) });
    }

    private static void Compare(string what, int count, Pin pin)
    {
        var message = pin.ToByteArray();
        var cursor = BenchmarkTimer.Calls(count, _ => Walk(message));
        Report("ProtobufCursor", cursor);
        Report("CodedInputStream", BenchmarkTimer.Calls(count, _ => WalkStream(message)));
        Report("generated parser", BenchmarkTimer.Calls(count, _ => _sum += Pin.Parser.ParseFrom(message).Cid.Length));

        void Report(string reader, (double Nanoseconds, double Bytes) measured) => Console.WriteLine(
            $"{what + ", " + reader,-36} {measured.Nanoseconds,9:N0} ns {measured.Bytes,7:N0} B   "
            + $"{measured.Nanoseconds / cursor.Nanoseconds,6:N1} x");
    }

    private static void Walk(byte[] message)
    {
        for (var cursor = new ProtobufCursor(message); cursor.Next();)
            _sum += cursor.Bytes.Length + (long)cursor.Number;
    }

    private static void WalkStream(byte[] message)
    {
        using var input = new CodedInputStream(message);
        while (input.ReadTag() is not 0 and var tag)
            _sum += WireFormat.GetTagWireType(tag) == WireFormat.WireType.Varint ? input.ReadInt64() : input.ReadBytes().Length;
    }
}
