using Libp2p.Ipns;

namespace Libp2p.Core.Tests.Ipns;

public sealed class IpnsRecordTests
{
    private static readonly PrivateKey Key = PrivateKey.FromEd25519Seed(new byte[32]);
    private static readonly DateTimeOffset Expiry = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    [Theory]
    [InlineData("v1", false)]
    [InlineData("v1-v2", true)]
    [InlineData("v1-v2-broken-v1-value", false)]
    [InlineData("v1-v2-broken-signature-v2", false)]
    [InlineData("v1-v2-broken-signature-v1", true)]
    [InlineData("v2", true)]
    [InlineData("rsa", true)]
    public void The_vectors_of_the_specification_are_accepted_or_rejected_as_it_says(string vector, bool isValid)
    {
        var file = Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Ipns", "Vectors"), $"*_{vector}.ipns-record").Single();
        var name = PeerId.Parse(Path.GetFileName(file).Split('_')[0]);

        Assert.Equal(isValid, IpnsRecord.TryRead(name, File.ReadAllBytes(file), out var record, out var error));
        Assert.Equal(isValid, error.Length == 0);
        Assert.Equal(isValid, record is { Expiry.Year: > 2100 } && record.Value.StartsWith("/ipfs/baf", StringComparison.Ordinal));
    }

    [Fact]
    public void A_signed_record_is_read_back_with_its_values()
    {
        var random = new Random(1);
        PrivateKey[] keys = [Key, PrivateKey.GenerateEcdsa()];
        for (var i = 0; i < 100; i++)
        {
            var (key, value) = (keys[i % 2], "/ipfs/bafkqaaa/" + new string('ä', random.Next(300)));
            var sequence = (ulong)random.NextInt64() << 1 >> random.Next(64);
            var (expiry, timeToLive) = (Expiry.AddTicks(random.NextInt64(1L << 55)), TimeSpan.FromTicks(random.NextInt64(1L << 50)));

            var bytes = IpnsRecord.Create(key, value, sequence, expiry, timeToLive).Bytes;

            Assert.True(IpnsRecord.TryRead(key.PeerId, bytes.Span, out var read, out var error), error);
            Assert.Equal((value, sequence, expiry, timeToLive), (read.Value, read.Sequence, read.Expiry, read.TimeToLive));
        }
    }

    [Fact]
    public void A_record_is_rejected_under_another_name_and_after_any_change()
    {
        var bytes = Create(1, Expiry).Bytes.ToArray();
        var withKey = IpnsRecord.Create(PrivateKey.GenerateEcdsa(), "/ipfs/bafkqaaa", 1, Expiry, TimeSpan.Zero);

        Assert.False(IpnsRecord.TryRead(PrivateKey.GenerateEd25519().PeerId, bytes, out _, out _));
        Assert.False(IpnsRecord.TryRead(Key.PeerId, withKey.Bytes.Span, out _, out _));
        for (var i = 0; i < bytes.Length; i++)
        {
            bytes[i] ^= 1;
            Assert.False(IpnsRecord.TryRead(Key.PeerId, bytes, out _, out _));
            bytes[i] ^= 1;
        }
    }

    [Fact]
    public void A_record_above_the_size_limit_is_rejected()
    {
        Assert.False(IpnsRecord.TryRead(Key.PeerId, new byte[IpnsRecord.MaxSize + 1], out _, out var error));
        Assert.Equal("the record is larger than 10240 bytes", error);
    }

    [Fact]
    public void The_higher_sequence_wins_and_then_the_later_expiry()
    {
        Assert.True(Create(2, Expiry).Supersedes(Create(1, Expiry.AddDays(1))));
        Assert.True(Create(1, Expiry.AddDays(1)).Supersedes(Create(1, Expiry)));
        Assert.False(Create(1, Expiry).Supersedes(Create(1, Expiry)));
    }

    private static IpnsRecord Create(ulong sequence, DateTimeOffset expiry) =>
        IpnsRecord.Create(Key, "/ipfs/bafkqaaa", sequence, expiry, TimeSpan.FromMinutes(1));
}
