using System.Reflection;
using System.Reflection.Emit;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using Cluster.Consensus.Folders;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Users;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>
/// A rule for users' writes holds only while no API commits past it, and the rule of the majority only while no feature commits past the
/// removal gate. The compiled code shows every call.
/// </summary>
public sealed class WritePathTests
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Module[] Modules =
        [.. new[] { typeof(IConsensus), typeof(IConsensusMode), typeof(PinOperations), typeof(Program) }.Select(type => type.Module)];

    private static readonly Type[] Types = [.. Modules.SelectMany(module => module.GetTypes())];

    [Fact]
    public void Only_the_batch_of_user_writes_and_the_removal_gate_commit()
    {
        var commits = Types.Where(typeof(IConsensus).IsAssignableFrom).Select(type => type.GetMethod(nameof(IConsensus.CommitAsync))!);
        Assert.Equal([nameof(RemovalGate), nameof(UserWriteBatch)], FindCallers(commits));
    }

    /// <summary>A batch lets every scope but that of background work remove pins, so a feature must not make one up.</summary>
    [Fact]
    public void A_feature_has_the_scope_of_a_caller_only_from_that_caller()
    {
        MethodBase[] sources =
            [typeof(PinScope).GetProperty(nameof(PinScope.All))!.GetMethod!, typeof(PinScope).GetMethod(nameof(PinScope.FromCaller))!];
        var callers = FindCallers(typeof(PinOperations).Module, sources).Select(method => GetOutermost(method.DeclaringType!).Name);

        // The first gets the caller from the gRPC service of users. The second gets it from the trusted peer that the caller has reached,
        // and drops versions in the background only with a permit.
        Assert.Equal([nameof(UserAdministration), nameof(VersionCommitter)], callers.Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Only_the_removal_gate_asks_the_majority_and_issues_permits()
    {
        var clocks = Types.Where(typeof(IExpiryClock).IsAssignableFrom);
        Assert.Equal([nameof(RemovalGate)], FindCallers(clocks.Select(type => type.GetMethod(nameof(IExpiryClock.GetAgreedTimeAsync))!)));
        var permit = Assert.Single(Types, type => type.IsClass && typeof(IRemovalPermit).IsAssignableFrom(type));
        Assert.True(permit.IsNestedPrivate && permit.DeclaringType == typeof(RemovalGate));
    }

    [Fact]
    public void Only_the_pin_operations_create_a_batch() =>
        Assert.Equal([nameof(PinOperations)], FindCallers(typeof(UserWriteBatch).GetConstructors(Declared)));

    private static IEnumerable<string> FindCallers(IEnumerable<MethodBase> targets) => Modules
        .SelectMany(module => FindCallers(module, [.. targets]))
        .Select(method => GetOutermost(method.DeclaringType!).Name).Distinct().Order(StringComparer.Ordinal);

    private static IEnumerable<MethodBase> FindCallers(Module module, MethodBase[] targets)
    {
        OpCode[] codes = [OpCodes.Call, OpCodes.Callvirt, OpCodes.Newobj, OpCodes.Ldftn, OpCodes.Ldvirtftn];
        var instructions = GetTokens(module, targets).SelectMany(token => codes.Select(code => Encode(code, token))).ToArray();
        return module.GetTypes().SelectMany(type => type.GetMembers(Declared).OfType<MethodBase>())
            .Where(method => method.GetMethodBody()?.GetILAsByteArray() is { } body
                && instructions.Any(i => body.AsSpan().IndexOf(i) >= 0));
    }

    /// <summary>Returns the tokens by which a module names methods: its own by their definition, and others by a reference.</summary>
    private static List<int> GetTokens(Module module, MethodBase[] targets)
    {
        using var file = new PEReader(File.OpenRead(module.FullyQualifiedName));
        var metadata = file.GetMetadataReader();
        var references = metadata.MemberReferences
            .Where(handle => metadata.GetMemberReference(handle).Parent.Kind == HandleKind.TypeReference)
            .Select(handle => MetadataTokens.GetToken(handle))
            .Where(token => module.ResolveMember(token) is MethodBase method && targets.Contains(method));
        return [.. targets.Where(target => target.Module == module).Select(target => target.MetadataToken), .. references];
    }

    private static byte[] Encode(OpCode code, int token) =>
        [.. BitConverter.GetBytes(code.Value).Take(code.Size).Reverse(), .. BitConverter.GetBytes(token)];

    private static Type GetOutermost(Type type) => type.DeclaringType is { } outer ? GetOutermost(outer) : type;
}
