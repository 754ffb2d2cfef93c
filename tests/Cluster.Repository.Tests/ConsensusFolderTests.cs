using System.Text.RegularExpressions;

namespace Cluster.Repository.Tests;

/// <summary>The order of the folders of the consensus service, which keeps them free of cycles.</summary>
public sealed partial class ConsensusFolderTests
{
    private const string Service = "services/consensus/";
    private const string Registration = "registration";

    /// <summary>Each folder may use those before it. The first stands for the files at the top, without the registration.</summary>
    private static readonly string[] Order =
    [
        "", "RawMessages", "Allocation", "Metrics", "Clients", "Replication", "Census", "Pinning", "Placement", "Peerset", "Alerts",
        "Status", "PinningService", "PeerRpc", "Peering", "Copies", "Undo", "Replication/Crdt", "Replication/Raft", "Services",
        "Search", "Figures", "Events", "Space", "Users", "HostedServices", Registration,
    ];

    private static readonly Source[] Sources =
    [
        .. RepositoryFiles.In(Service).Where(static path => path.EndsWith(".cs"))
            .Select(static path => Parse(path[Service.Length..], RepositoryFiles.Read(path))),
    ];

    [Fact]
    public void Every_folder_has_a_place_in_the_order_and_its_own_namespaces()
    {
        Assert.NotEmpty(Sources);
        Assert.All(Sources, static source => Assert.Contains(source.Folder, Order));
        Assert.All(
            Sources.Where(static source => source.Folder != Registration).GroupBy(static source => source.Namespace),
            static sources => Assert.Single(sources.Select(static source => source.Folder).Distinct()));
    }

    [Fact]
    public void A_folder_uses_only_earlier_ones_and_only_the_registration_uses_a_mode()
    {
        var errors = Sources.SelectMany(static source => FindForbidden(source).Select(folder => $"{source.Path} uses {folder}")).ToArray();
        Assert.True(errors.Length == 0, string.Join('\n', errors));
    }

    [Theory]
    [InlineData("Pinning/A.cs", "using Cluster.Consensus.Services;", "Services")]
    [InlineData("Pinning/A.cs", "class A(Services.ClusterService service);", "Services")]
    [InlineData("Services/A.cs", "using Cluster.Consensus.RaftReplication;", "Replication/Raft")]
    public void A_forbidden_use_is_found(string path, string code, string folder) =>
        Assert.Equal([folder], FindForbidden(Parse(path, code)));

    private static IEnumerable<string> FindForbidden(Source user) => Sources
        .Where(used => used.Namespace.Length > 0 && !MayUse(user.Folder, used.Folder))
        .Where(used => user.Code.Contains($"Cluster.Consensus.{used.Namespace};")
            || used.Types.Any(type => user.Code.Contains($"{used.Namespace}.{type}")))
        .Select(static used => used.Folder)
        .Distinct();

    private static bool MayUse(string user, string used) =>
        user == used || user == Registration || (!used.Contains('/') && Array.IndexOf(Order, used) < Array.IndexOf(Order, user));

    private static Source Parse(string path, string text)
    {
        var folder = path.Split('/') switch
        {
            ["ConsensusRegistration.cs" or "Program.cs"] => Registration,
            [_] => "",
            ["Replication", var mode, _, ..] => $"Replication/{mode}",
            var parts => parts[0],
        };
        var code = CommentLine().Replace(text, "");
        var types = TypeDeclaration().Matches(code).Select(static match => match.Groups[1].Value);
        return new Source(path, folder, NamespaceDeclaration().Match(code).Groups[1].Value, [.. types], code);
    }

    [GeneratedRegex(@"^\s*//.*", RegexOptions.Multiline)]
    private static partial Regex CommentLine();

    [GeneratedRegex(@"^namespace Cluster\.Consensus\.([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex NamespaceDeclaration();

    [GeneratedRegex(@"^(?:public|internal)[a-z ]* (?:class|record|struct|interface|enum) ([A-Z]\w*)", RegexOptions.Multiline)]
    private static partial Regex TypeDeclaration();

    private sealed record Source(string Path, string Folder, string Namespace, string[] Types, string Code);
}
