using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Cluster.Repository.Tests;

/// <summary>The rules of the consensus service's layout that the compiler does not check by itself.</summary>
public sealed partial class ConsensusFolderTests
{
    private const string Service = "services/consensus/";
    private const string Features = Service + "Features/";

    /// <summary>Each feature may use those before it, which keeps the features free of cycles.</summary>
    private static readonly string[] Order =
    [
        "Status", "Copies", "Pinning", "Placement", "Peerset", "Space", "Search", "Pins", "Figures", "Undo", "Events", "Users", "Serving",
        "Sites", "Names", "Routing", "Backup", "Reach", "Deltas", "Folders", "Commits", "Links", "Handover",
    ];

    private static readonly Source[] Sources =
    [
        .. RepositoryFiles.In(Service).Where(static path => path.EndsWith(".cs"))
            .Select(static path => Parse(path, RepositoryFiles.Read(path))),
    ];

    [Fact]
    public void Every_file_belongs_to_one_of_the_four_projects()
    {
        Assert.NotEmpty(Sources);
        Assert.All(Sources, static source => Assert.Matches($"^{Service}(Core|Network|Features|Host)/", source.Path));
    }

    [Fact]
    public void The_features_cannot_reach_the_network_or_libp2p()
    {
        var reachable = GetReferences(Path.Combine(RepositoryFiles.Root, Features, "Cluster.Consensus.Features.csproj"))
            .Select(static path => Path.GetFileNameWithoutExtension(path)).ToHashSet();
        Assert.Contains("Libp2p.Core", reachable);
        Assert.Empty(reachable.Intersect(["Libp2p", "GoRpc", "Cluster.Consensus.Network"]));
    }

    [Fact]
    public void Every_feature_has_a_place_in_the_order_and_a_registration()
    {
        Assert.Equal(Order.Order(), Sources.Select(static source => source.Feature).OfType<string>().Distinct().Order());
        var paths = Sources.Select(static source => source.Path).ToHashSet();
        Assert.All(Order, feature => Assert.Contains($"{Features}{feature}/{feature}Registration.cs", paths));
    }

    [Fact]
    public void A_feature_uses_only_earlier_ones_and_only_the_registration_uses_a_mode()
    {
        var errors = Sources.SelectMany(static source => FindForbidden(source).Select(used => $"{source.Path} uses {used}")).ToArray();
        Assert.True(errors.Length == 0, string.Join('\n', errors));
    }

    [Theory]
    [InlineData("Features/Pinning/A.cs", "using Cluster.Consensus.Undo;", "Undo")]
    [InlineData("Features/Pinning/A.cs", "class A(Undo.PinPurger purger);", "Undo")]
    [InlineData("Network/Peering/A.cs", "using Cluster.Consensus.RaftReplication;", "RaftReplication")]
    public void A_forbidden_use_is_found(string path, string code, string used) =>
        Assert.Equal([used], FindForbidden(Parse(Service + path, code)));

    /// <summary>Returns the projects that a project references, directly or through others.</summary>
    private static IEnumerable<string> GetReferences(string project) => XDocument.Load(project).Descendants("ProjectReference")
        .Select(item => Path.GetFullPath(item.Attribute("Include")!.Value, Path.GetDirectoryName(project)!))
        .SelectMany(static reference => GetReferences(reference).Append(reference));

    private static IEnumerable<string> FindForbidden(Source user) => Sources
        .Where(used => used.Namespace.Length > 0 && !MayUse(user, used))
        .Where(used => user.Code.Contains($"Cluster.Consensus.{used.Namespace};")
            || used.Types.Any(type => user.Code.Contains($"{used.Namespace}.{type}")))
        .Select(static used => used.Namespace)
        .Distinct();

    private static bool MayUse(Source user, Source used)
    {
        if (used.Namespace is "CrdtReplication" or "RaftReplication")
            return user.Namespace == used.Namespace || user.Path == Service + "Host/ConsensusRegistration.cs";
        return user.Feature is null || Array.IndexOf(Order, used.Feature) <= Array.IndexOf(Order, user.Feature);
    }

    private static Source Parse(string path, string text)
    {
        var feature = path[Service.Length..].Split('/') is ["Features", var folder, _, ..] ? folder : null;
        var code = CommentLine().Replace(text, "");
        var types = TypeDeclaration().Matches(code).Select(static match => match.Groups[1].Value);
        return new Source(path, feature, NamespaceDeclaration().Match(code).Groups[1].Value, [.. types], code);
    }

    [GeneratedRegex(@"^\s*//.*", RegexOptions.Multiline)]
    private static partial Regex CommentLine();

    [GeneratedRegex(@"^namespace Cluster\.Consensus\.([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex NamespaceDeclaration();

    [GeneratedRegex(@"^(?:public|internal)[a-z ]* (?:class|record|struct|interface|enum) ([A-Z]\w*)", RegexOptions.Multiline)]
    private static partial Regex TypeDeclaration();

    private sealed record Source(string Path, string? Feature, string Namespace, string[] Types, string Code);
}
