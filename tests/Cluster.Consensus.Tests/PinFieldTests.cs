using System.Buffers;
using System.Collections;
using System.Reflection;
using Cluster.Consensus.PeerRpc.Codecs;
using Cluster.Consensus.Tests.Backup;
using Cluster.Contracts;
using Cluster.Gateway.Json;
using Cluster.Hosting.PublicApi;
using Cluster.Model;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Pinset.Transfer;
using Google.Protobuf;
using GoRpc.Msgpack;
using Libp2p;
using static Cluster.Consensus.Tests.Users.UserActions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests;

/// <summary>
/// Takes a pin with every field set through every codec, the export and a backup. A new field fails here until the samples set it, and
/// until each route either carries it or lists it as dropped.
/// </summary>
public sealed class PinFieldTests
{
    // These options say how a request is to be carried out, and are not part of the pin that it makes.
    private const string OfRequests = $"UserAllocations {OfUploads}";

    // Only the gateway's own calls have a place for these.
    private const string OfUploads = "Base BaseName BaseRule HasDefaultName";

    // v1.1.6 has no place for these, in its JSON or in its calls.
    private const string Own = $"{NotExported} Ancestry";

    private const string NotExported = "LeavingPeers HasUserAllocations Author RemovedBy Basis FirstTimestamp ReplacedPeers";

    private static readonly GoTime Time = GoTime.FromUnix(1_700_000_000);

    private static readonly Pin Recursive = new()
    {
        Cid = TestPeer.Cid(1),
        Type = PinType.Data,
        Allocations = [TestPeer.Id(1), TestPeer.Id(2)],
        LeavingPeers = [TestPeer.Id(2)],
        ReplacedPeers = [TestPeer.Id(5)],
        HasUserAllocations = true,
        Author = "anna",
        RemovedBy = "ben",
        Basis = new(TestPeer.Request(1, TestPeer.Factors(1, 1)), TestPeer.Request(1, TestPeer.Factors(2, 2))),
        MaxDepth = PinDepth.Recursive,
        Timestamp = Time,
        FirstTimestamp = GoTime.FromUnix(1_600_000_000),
        Ancestry = new(TestPeer.Cid(5), TestPeer.Cid(3), 7),
        Options = new()
        {
            Replication = new(1, 2),
            Name = "Bericht \"März\"",
            ShardSize = 1 << 20,
            UserAllocations = [TestPeer.Id(3)],
            ExpireAt = GoTime.FromUnix(4_000_000_000),
            Metadata = Metadata.From([new("year", "2026")]),
            PinUpdate = TestPeer.Cid(3),
            Base = TestPeer.Cid(4),
            BaseName = "earlier",
            BaseRule = new() { Replication = new(2, 3) },
            HasDefaultName = true,
            Origins = [Multiaddr.Parse($"/ip4/192.0.2.1/tcp/4001/p2p/{TestPeer.Id(4)}")],
        },
    };

    // A valid pin cannot have all fields at once: a data pin has no reference, and the mode follows from the depth.
    private static readonly Pin Direct = Recursive with
    {
        Type = PinType.ClusterDag,
        Reference = TestPeer.Cid(2),
        MaxDepth = PinDepth.Direct,
        Options = Recursive.Options with { Mode = PinMode.Direct },
    };

    private static readonly Pin[] Samples = [Recursive, Direct];

    private static readonly Dictionary<string, Route> Routes = new()
    {
        ["stored record"] = new($"{OfRequests} RemovedBy", static pin => PinRecord.Read(PinRecord.ToBytes(pin))),
        ["replicated protobuf"] = new($"{OfRequests} RemovedBy Basis", static pin => PinProtobuf.Parse(PinProtobuf.ToBytes(pin))),
        ["msgpack of peer calls"] = new($"{OfUploads} {Own}", ThroughMsgpack),
        ["JSON"] = new($"{OfUploads} {Own}", static pin => ThroughJson(output => ApiJsonWriter.Write(output, pin))),
        ["message, read as a record"] = new(
            $"{OfRequests} Basis FirstTimestamp ReplacedPeers", static pin => PinRecord.Read(pin.ToMessage().ToByteArray())),
        ["message of a request"] = new(
            $"Timestamp {Own}", static pin => new V1.PinRequest { Cid = pin.Cid.ToByteString(), Preset = pin.ToMessage() }.ToModel()),

        // An upload sends its base as a parameter of its own.
        ["query of a request"] = new(OfUploads, ThroughQuery),
        ["list of the REST API"] = new(
            $"{OfRequests} {Own}",
            static pin => ThroughJson(output => PinJson.WriteStored(output, V1.Pin.Parser.ParseFrom(PinRecord.ToBytes(pin))))),
        ["response of the REST API"] = new(
            $"{OfUploads} {Own}", static pin => ThroughJson(output => PinJson.WriteSubmitted(output, pin.ToMessage(), pin.Options))),
        ["public API and command line"] = new(
            $"{OfRequests} {Own}", static pin => Ctl.Output.ApiPinMapper.ToModel(ApiPinMapper.ToApi(pin.ToMessage()))),
        ["pinset"] = new($"{OfRequests} RemovedBy Basis", static pin => ThroughPinsetAsync(pin, null)),
        ["export and import"] = new($"{OfRequests} {NotExported}", static pin => ThroughPinsetAsync(pin, ImportAsync)),

        // A restore is a new write, which has its own time.
        ["backup and restore"] = new($"{OfRequests} {NotExported} Timestamp", static pin => ThroughPinsetAsync(pin, RestoreAsync)),
    };

    public static TheoryData<string> RouteNames => [.. Routes.Keys];

    [Theory]
    [MemberData(nameof(RouteNames))]
    public async Task A_pin_keeps_every_field_that_its_route_does_not_drop_on_purpose(string route)
    {
        var unset = Samples.Select(static pin => ReadFields(pin).Intersect(ReadFields(new Pin()))).Aggregate(Enumerable.Intersect);
        Assert.Empty(unset);

        var changed = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var pin in Samples)
            changed.UnionWith(ReadFields(await Routes[route].CarryAsync(pin)).Except(ReadFields(pin)).Select(static field => field.Name));

        var dropped = Routes[route].Dropped.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Assert.True(changed.SetEquals(dropped), $"lost: [{string.Join(' ', changed.Except(dropped))}], "
            + $"listed as dropped but carried: [{string.Join(' ', dropped.Except(changed))}]");
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_version_that_a_user_keeps_stays_in_its_chain(bool hasClaim, bool isRestored)
    {
        await using TestPeer source = new(), target = new();
        source.HaveFreeSpace(1, 2);
        await source.ForceAsync(Alice.ToPin());
        var update = TestPeer.Factors(1, 1) with { PinUpdate = TestPeer.Cid(1) };
        await Alice.UploadAsync(source, 1, bytes: 10, TestPeer.Factors(1, 1));
        if (hasClaim)
            await source.Operations.PinAsync(PinScope.All, TestPeer.Request(2, update), default);
        await Alice.UploadAsync(source, 2, bytes: 10, hasClaim ? TestPeer.Factors(2, 2) : update);

        if (isRestored)
        {
            target.HaveFreeSpace(1, 2);
            await new SavedCluster(source).RestorePinsAsync(target, new());
        }
        else
        {
            await ImportAsync(source, target);
        }

        Assert.Equal(new(TestPeer.Cid(1), TestPeer.Cid(1), 1), target.State.Find(TestPeer.Cid(2))!.Ancestry);
    }

    private static IEnumerable<(string Name, string Value)> ReadFields(object record) => record.GetType()
        .GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(static property => property.CanWrite)
        .SelectMany(property => property.GetValue(record) is var value && record is Pin && value is PinOptions
            ? ReadFields(value)
            : [(property.Name, Describe(value))]);

    private static string Describe(object? value) => value switch
    {
        Pin or PinBasis or PinOptions => string.Join(", ", ReadFields(value)),
        IEnumerable items and not string => string.Join(", ", items.Cast<object>()),
        _ => $"{value}",
    };

    private static Pin ThroughJson(Action<IBufferWriter<byte>> write)
    {
        var output = new ArrayBufferWriter<byte>();
        write(output);
        return ApiJsonReader.ReadPin(output.WrittenMemory);
    }

    private static Pin ThroughMsgpack(Pin pin)
    {
        var output = new ArrayBufferWriter<byte>();
        PinCodec.Write(new MsgpackWriter(output), pin);
        var reader = new MsgpackReader(output.WrittenSpan);
        return PinCodec.Read(ref reader);
    }

    private static Pin ThroughQuery(Pin pin)
    {
        var query = GoQuery.Parse(PinOptionsQuery.ToQuery(pin.Options));
        Assert.True(PinOptionsQuery.TryParse(query, Time, out var read, out var error), error);
        return pin with { Options = read };
    }

    /// <summary>Commits a pin, and reads it there or on a peer to which the pinset has been copied.</summary>
    private static async Task<Pin> ThroughPinsetAsync(Pin pin, Func<TestPeer, TestPeer, Task>? copyAsync)
    {
        await using TestPeer source = new(), target = new();
        await source.ForceAsync(pin);
        if (copyAsync is not null)
            await copyAsync(source, target);
        return Assert.IsType<Pin>((copyAsync is null ? source : target).State.Find(pin.Cid));
    }

    private static async Task ImportAsync(TestPeer source, TestPeer target)
    {
        using var export = new MemoryStream();
        await StateExport.RunAsync(source.State, export, default);
        export.Position = 0;
        await StateImport.RunAsync(target.State, export, new(), default);
    }

    private static async Task RestoreAsync(TestPeer source, TestPeer target)
    {
        target.HaveFreeSpace(1, 2);
        var result = Assert.Single(await new SavedCluster(source).RestorePinsAsync(target, new()));
        Assert.True(result.Outcome == Contracts.Api.V1.RestoreOutcome.Restored, $"{result}");
    }

    /// <param name="Dropped">The names of the fields that do not arrive as they were.</param>
    /// <param name="CarryAsync">Returns the pin as it arrives.</param>
    private sealed record Route(string Dropped, Func<Pin, Task<Pin>> CarryAsync)
    {
        public Route(string dropped, Func<Pin, Pin> carry)
            : this(dropped, pin => Task.FromResult(carry(pin)))
        {
        }
    }
}
