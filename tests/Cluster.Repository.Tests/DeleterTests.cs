using System.Text.RegularExpressions;
using Mono.Cecil;
using static Cluster.Repository.Tests.CompiledCode;

namespace Cluster.Repository.Tests;

/// <summary>Reads the compiled programs, to make sure that one class alone can delete from the IPFS daemon.</summary>
public sealed partial class DeleterTests
{
    private const string Client = "KuboRpc.KuboClient";

    private static readonly string[] Senders =
        ["RemoveBlocksAsync", "RemoveCorruptBlocksAsync", "RemoveFileAsync", "RepoGcAsync", "TryRemovePinAsync"];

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
            && Senders.Append("UnpinAsync").Contains(method.Name) && use.Caller != $"{Client}.UnpinAsync"
            && use.Caller != $"{Client}.{method.Name}");
        Assert.Equal(["Cluster.Connector.Deletion.Deleter"], calls.Select(static use => use.Type).Distinct());
    }

    [Fact]
    public void Only_the_deleter_moves_or_deletes_the_files_of_blocks()
    {
        Assert.Equal(["Cluster.Connector.Deletion.Deleter"], ListCallers("IOwnKubo", "TryMoveToTrash", "DeleteFromTrash"));
        Assert.Equal(
            ["Cluster.Connector.Deletion.OwnKubo", "Cluster.Hosting.Stores.BlockTrash"], ListCallers("BlockTrash", "TryMove", "Delete"));

        static IEnumerable<string> ListCallers(string type, params string[] names) => Uses
            .Where(use => use.Operand is MethodReference method && method.DeclaringType.Name == type && names.Contains(method.Name))
            .Select(static use => use.Type).Distinct().Order();
    }

    [Theory]
    [InlineData("Cluster.Consensus.")]
    [InlineData("Cluster.Gateway.")]
    [InlineData("Cluster.IpfsUploads.")]
    [InlineData("Cluster.Supervision.")]
    public void The_other_code_that_can_reach_the_IPFS_daemon_is_read_too(string prefix) =>
        Assert.Contains(Uses, use => use.Type.StartsWith(prefix, StringComparison.Ordinal));

    [GeneratedRegex(@"(^|api/v0/)(pin/rm|block/rm|files/rm|repo/gc)\b|[?&](drop|heal|unpin)=true")]
    private static partial Regex DeletingCommand();
}
