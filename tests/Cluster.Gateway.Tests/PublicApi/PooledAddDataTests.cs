using Cluster.Contracts.Api.V1;
using Cluster.Gateway.PublicApi.Content;
using Google.Protobuf;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class PooledAddDataTests
{
    [Fact]
    public void Random_and_damaged_messages_are_read_as_protobuf_does_or_left_to_it()
    {
        var random = new Random(31);
        for (var i = 0; i < 300; i++)
        {
            var data = new byte[random.Next(40_000)];
            random.NextBytes(data);
            var bytes = new AddRequest { Data = ByteString.CopyFrom(data) }.ToByteArray();
            Assert.Equal(data.Length >= 16_384, IsPooled(bytes));
            Assert.False(IsPooled([.. bytes, .. new AddRequest { Path = "a" }.ToByteArray()]));
            Assert.False(IsPooled(bytes[..random.Next(bytes.Length)]));
            bytes[random.Next(4)] = (byte)random.Next();
            IsPooled(bytes);
        }

        static bool IsPooled(byte[] bytes)
        {
            if (PooledAddData.Parse(new(bytes)) is not { } request)
                return false;
            Assert.Equal(AddRequest.Parser.ParseFrom(bytes), request);
            PooledAddData.Release(request);
            Assert.Throws<ObjectDisposedException>(request.Data.ToByteArray);
            return true;
        }
    }
}
