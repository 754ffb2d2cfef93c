using Cluster.Model;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Fuzzing.PinStateTargets;

/// <summary>Records of the pinset: what is accepted is written again in a stable form, and the view of it agrees.</summary>
public static class PinRecordTarget
{
    private static readonly PeerId Somebody = PeerId.Parse("12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB");

    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        Pin pin;
        try
        {
            var looked = new PinRecordView(input);
            _ = looked.ShouldBePinnedBy(Somebody);
            pin = PinRecord.Read(input);
        }
        catch (FormatException e)
        {
            Check.That(e.Message.Length > 0, "a refusal without a reason");
            return;
        }

        // The fuzzer would hardly find the CID of a mark.
        if (ClusterJob.FromPin(pin with { Cid = new ClusterJob(ClusterJobType.Repair).Cid, Type = PinType.Meta }) is { } job)
            Check.That(ClusterJob.FromPin(job.ToPin()) == job, "a job changed in a round trip");
        if (AccessRecordCodec.ReadUser(WithMetadata(new User("a", UserRole.Pin, DateTimeOffset.UnixEpoch).ToPin(), pin)) is { } user)
            Check.That(AccessRecordCodec.ReadUser(user.ToPin()) == user, "a user changed in a round trip");
        var valid = new ApiKey(new('a', 64), "a", DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch);
        if (AccessRecordCodec.ReadKey(WithMetadata(valid.ToPin(), pin)) is { } key)
            Check.That(AccessRecordCodec.ReadKey(key.ToPin()) == key, "a key changed in a round trip");
        if (AccessRecordCodec.ReadRemoval(WithMetadata(new UserRemoval("a", valid.Created, valid.Created).ToPin(), pin)) is { } removal)
            Check.That(AccessRecordCodec.ReadRemoval(removal.ToPin()) == removal, "a removal changed in a round trip");

        var written = PinRecord.ToBytes(pin);
        var again = PinRecord.Read(written);
        Check.That(PinRecord.ToBytes(again).AsSpan().SequenceEqual(written), "the stored form of a pin is not stable");
        var view = new PinRecordView(written);
        Check.That(view.Type == again.Type && view.MaxDepth == again.MaxDepth, "the view differs from the pin");
        Check.That(view.Replication == again.Options.Replication, "the view's factors differ from the pin's");
        Check.That(view.ShouldBePinnedBy(Somebody) == (again.Type != PinType.Meta && !again.IsRemoteFor(Somebody)), "the view's holders differ from the pin's");
    }

    private static Pin WithMetadata(Pin record, Pin input) => record with
    {
        Options = record.Options with { Metadata = Metadata.From([.. record.Options.Metadata!, .. input.Options.Metadata ?? Metadata.Empty]) },
    };
}
