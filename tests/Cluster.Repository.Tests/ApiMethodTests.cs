using System.Text.Json;
using System.Text.RegularExpressions;

namespace Cluster.Repository.Tests;

public sealed partial class ApiMethodTests
{
    private const string Adapters = "services/consensus/Features/Released/";

    private static readonly string[] ImplementedInGateway =
    [
        // These carry content, manage a stream or need the HTTP request. Only such methods may be added here.
        .. In("BackupService", "ReadBlocks", "RestoreContent"),
        .. In("ContentService", "Add", "ReadContent", "ListDirectory", "GetContentInfo", "CreateContentLink", "ListKnownBlocks"),
        .. In("EventService", "WatchEvents"),
        .. In("UploadService", "CreateUploadUrl"),

        // It only waits, which must outlast a restart of consensus.
        .. In("PinService", "BatchWaitPins"),

        // It reports on a stream of content that the gateway is sending.
        .. In("UploadService", "GetUploadProgress"),
    ];

    /// <summary>The simulated cluster does not run the gateway, so it tests only what the features of consensus decide.</summary>
    [Fact]
    public void Every_public_method_is_relayed_to_a_feature_unless_it_is_a_listed_exception()
    {
        using var table = JsonDocument.Parse(RepositoryFiles.Read("protos/ipfscluster/api/v1/methods.json"));
        var notRelayed = table.RootElement.EnumerateObject()
            .Where(static line => !line.Value.TryGetProperty("relay", out var relay) || !relay.GetBoolean())
            .Select(static line => line.Name);

        Assert.Equal(ImplementedInGateway.Order(StringComparer.Ordinal), notRelayed.Order(StringComparer.Ordinal));
    }

    /// <summary>A new method belongs in the public contract.</summary>
    [Theory]
    [InlineData("Census", "CountCopies ListCopies GetCopies ListPeerNames")]
    [InlineData("Figures", "GetFigures PreviewAllocation")]
    [InlineData("Placement", "StartOrder CancelOrder ListOrders MovePin SurveyMoves")]
    [InlineData("Search", "SearchPins CountPins CheckUnpins")]
    [InlineData("Undo", "ListRemoved Restore Purge")]
    public void A_replaced_contract_keeps_exactly_its_released_methods_and_its_adapter_has_no_rules(string name, string methods)
    {
        var contract = RepositoryFiles.Read($"protos/ipfscluster/v1/{name.ToLowerInvariant()}.proto")
            .Split($"service {name}Service {{")[1].Split("\n}")[0];
        var adapter = RepositoryFiles.Read($"{Adapters}{name}Adapter.cs");

        Assert.All([contract, adapter], code => Assert.Equal(methods.Split(' '), Method().Matches(code).Select(m => m.Groups[1].Value)));
        Assert.DoesNotMatch(@"\b(if|switch|throw|private)\b", adapter);
    }

    /// <summary>A new field belongs in the public contract. Raise a number only for a message that peers exchange too.</summary>
    [Theory]
    [InlineData("Census", 68)]
    [InlineData("Figures", 35)]
    [InlineData("Placement", 46)]
    [InlineData("Search", 37)]
    [InlineData("Undo", 16)]
    public void The_messages_of_a_replaced_contract_gain_no_fields_or_enum_values(string name, int count)
    {
        var lines = RepositoryFiles.Read($"protos/ipfscluster/v1/{name.ToLowerInvariant()}.proto").Split('\n');
        var unvisited = Declaration().Matches(string.Join('\n', lines.Select(static line => line.Split("//")[0])))
            .ToDictionary(static match => match.Groups[1].Value, static match => match.Groups[2].Value);

        Assert.Equal(count, CountReachable($"{name}Service"));

        int CountReachable(string type) => unvisited.Remove(type, out var body)
            ? body.Count(static letter => letter == '=') + Word().Matches(body).Sum(word => CountReachable(word.Value))
            : 0;
    }

    [Fact]
    public void No_adapter_is_added() => Assert.Equal(
        ["CensusAdapter", "FiguresAdapter", "PlacementAdapter", "ReleasedRegistration", "SearchAdapter", "UndoAdapter"],
        RepositoryFiles.In(Adapters).Select(static path => Path.GetFileNameWithoutExtension(path)).Order(StringComparer.Ordinal));

    [GeneratedRegex(@"\b(?:rpc|override)\b[^(\n]* (\w+)\(")]
    private static partial Regex Method();

    [GeneratedRegex(@"^\w+ (\w+) \{(\}|.*?^\})", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Declaration();

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();

    private static string[] In(string service, params string[] methods) => Array.ConvertAll(methods, method => $"{service}/{method}");
}
