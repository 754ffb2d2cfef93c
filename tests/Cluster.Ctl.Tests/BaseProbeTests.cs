using System.Buffers.Binary;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Tests;

public sealed class BaseProbeTests
{
    [Theory]
    [InlineData("cid-version=1&raw-leaves=true", "", "--cid-version 1")]
    [InlineData("raw-leaves=true", "", "--raw-leaves")]
    [InlineData("", "cid-version=1&raw-leaves=true", "--cid-version 0 and no --raw-leaves")]
    [InlineData("chunker=rabin", "", "--chunker rabin")]
    [InlineData("layout=trickle", "", "--layout trickle")]
    [InlineData("cid-version=1&raw-leaves=true&chunker=size-1048576", "", "--profile unixfs-v1-2025")]
    [InlineData("cid-version=1&raw-leaves=true&hash=sha2-512", "cid-version=1&raw-leaves=true", "--hash sha2-512")]
    [InlineData("chunker=size-1000", "", null)]
    public async Task The_option_in_which_the_base_differs_is_named(string ofBase, string given, string? expected)
    {
        var content = new byte[1_200_000];
        new Random(1).NextBytes(content);
        var known = new KnownBlockSet();
        var root = await new LocalImport(CreateOptions(ofBase, content)).RunAsync(new ListingSink(known), default);
        var options = CreateOptions(given, content);
        var probe = new BaseProbe(known, options.Parameters);

        await new LocalImport(options, probe).RunAsync(new ListingSink(new()), default);

        Assert.Equal(expected, await probe.FindDifferenceAsync(root, default));
    }

    private static DeltaOptions CreateOptions(string query, byte[] content)
    {
        UploadPart[] parts = [new("photo", MultipartUpload.FileType, _ => Task.FromResult<Stream>(new MemoryStream(content)))];
        return new()
        {
            Parameters = GoQuery.Parse(query + "&cid-version=0"),
            ReadParts = _ => parts.ToAsyncEnumerable(),
            Source = "",
            NoteAsync = _ => Task.CompletedTask,
        };
    }

    private sealed class ListingSink(KnownBlockSet known) : IBlockSink
    {
        public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
        {
            var fingerprint = new byte[DeltaFormat.FingerprintBytes];
            BinaryPrimitives.WriteUInt64BigEndian(fingerprint, DeltaFormat.GetFingerprint(block.Cid));
            known.Add(fingerprint);
            return ValueTask.CompletedTask;
        }
    }
}
