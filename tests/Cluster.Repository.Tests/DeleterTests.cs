using System.Text.RegularExpressions;
using Mono.Cecil;

namespace Cluster.Repository.Tests;

/// <summary>Reads the compiled programs, to make sure that one class alone can delete from the IPFS daemon.</summary>
public sealed partial class DeleterTests
{
    private const string Client = "KuboRpc.KuboClient";

    private static readonly string[] Senders =
        ["RemoveBlocksAsync", "RemoveCorruptBlocksAsync", "RemoveFileAsync", "RepoGcAsync", "TryRemovePinAsync"];

    private static readonly Use[] Uses =
    [
        .. RepositoryFiles.Projects.Where(static path => ProductProject().IsMatch(path)).Select(GetAssembly).Where(File.Exists)
            .SelectMany(ReadUses),
    ];

    [Fact]
    public void Only_the_known_methods_of_the_client_name_a_command_that_deletes()
    {
        var users = Uses.Where(static use => use.Operand is string text && DeletingCommand().IsMatch(text));
        Assert.Equal(Senders.Select(static name => $"{Client}.{name}"), users.Select(static use => use.Caller).Distinct().Order());
    }

    [Fact]
    public void Only_the_deleter_calls_those_methods()
    {
        var calls = Uses.Where(static use => use.Operand is MethodReference { DeclaringType.Namespace: "KuboRpc" } method
            && Senders.Append("UnpinAsync").Contains(method.Name) && use.Caller != $"{Client}.UnpinAsync");
        Assert.Equal(["Cluster.Connector.Deletion.Deleter"], calls.Select(static use => use.Type).Distinct());
    }

    [Theory]
    [InlineData("Cluster.Consensus.")]
    [InlineData("Cluster.Gateway.")]
    [InlineData("Cluster.IpfsUploads.")]
    [InlineData("Cluster.Supervision.")]
    public void The_other_code_that_can_reach_the_IPFS_daemon_is_read_too(string prefix) =>
        Assert.Contains(Uses, use => use.Type.StartsWith(prefix, StringComparison.Ordinal));

    private static string GetAssembly(string project)
    {
        var name = AssemblyName().Match(RepositoryFiles.Read(project)).Groups[1];
        return Path.Combine(AppContext.BaseDirectory, $"{(name.Success ? name.Value : Path.GetFileNameWithoutExtension(project))}.dll");
    }

    private static IEnumerable<Use> ReadUses(string file)
    {
        using var module = ModuleDefinition.ReadModule(file);
        foreach (var method in module.GetTypes().SelectMany(static type => type.Methods).Where(static method => method.HasBody))
        {
            // The compiler moves lambdas and asynchronous methods into nested types, and keeps the method's name in angle brackets.
            var written = WrittenName().Match(method.DeclaringType.Name + method.Name).Groups[1];
            var type = method.DeclaringType.FullName.Split('/')[0];
            var caller = $"{type}.{(written.Success ? written.Value : method.Name)}";
            foreach (var instruction in method.Body.Instructions.Where(static each => each.Operand is string or MethodReference))
                yield return new(type, caller, instruction.Operand);
        }
    }

    [GeneratedRegex(@"(^|api/v0/)(pin/rm|block/rm|files/rm|repo/gc)\b|[?&](drop|heal|unpin)=true")]
    private static partial Regex DeletingCommand();

    [GeneratedRegex(@"^(services|libs|cli)/.*\.csproj$")]
    private static partial Regex ProductProject();

    [GeneratedRegex("<AssemblyName>(.*)</AssemblyName>")]
    private static partial Regex AssemblyName();

    [GeneratedRegex(@"<(\w+)>")]
    private static partial Regex WrittenName();

    private sealed record Use(string Type, string Caller, object Operand);
}
