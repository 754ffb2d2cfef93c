using Cluster.Contracts.V1;
using Cluster.Model.PinningService;
using Cluster.Tracker.Pinset;
using Google.Protobuf;

namespace Cluster.Tracker.Tests;

public sealed class UserTurnTests
{
    [Fact]
    public void Each_user_is_one_source_of_the_queue_whatever_origins_it_names()
    {
        Assert.Equal(default, GetSource(""));
        Assert.NotEqual(GetSource("alice"), GetSource("bob"));
        Assert.Equal(GetSource("alice"), GetSource("alice", ByteString.CopyFrom(4, 127, 0, 0, 1)));
    }

    private static (ulong Owner, uint Source) GetSource(string author, params ByteString[] origins)
    {
        var options = new PinOptions { Origins = { origins }, Metadata = { [RequestedContent.Key] = "bafkqaaa 0" } };
        var entry = new Pin { Author = author, Options = options, Timestamp = new() }
            .ToPinsetEntry(Ipld.Cid.Parse("bafkqaaa"), [], isVolunteer: false);
        return (entry.Owner, entry.Source);
    }
}
