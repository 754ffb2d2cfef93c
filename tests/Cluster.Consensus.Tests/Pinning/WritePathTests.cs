using System.Reflection;
using System.Reflection.Emit;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.PinningService;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>A rule for users' writes holds only while no API commits past it. The compiled code shows every call.</summary>
public sealed class WritePathTests
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Type[] Types = typeof(IConsensus).Assembly.GetTypes();

    [Fact]
    public void Only_the_batch_of_user_writes_and_the_automatic_writers_commit()
    {
        var commits = Types.Where(typeof(IConsensus).IsAssignableFrom).Select(type => type.GetMethod(nameof(IConsensus.CommitAsync))!);
        Assert.Equal([nameof(PinExpirer), nameof(PinSettlingWorker), nameof(Reallocator), nameof(UserWriteBatch)], FindCallers(commits));
    }

    [Fact]
    public void Only_the_pin_operations_create_a_batch() =>
        Assert.Equal([nameof(PinOperations)], FindCallers(typeof(UserWriteBatch).GetConstructors(Declared)));

    private static IEnumerable<string> FindCallers(IEnumerable<MethodBase> targets)
    {
        OpCode[] codes = [OpCodes.Call, OpCodes.Callvirt, OpCodes.Newobj, OpCodes.Ldftn, OpCodes.Ldvirtftn];
        var instructions = targets.SelectMany(target => codes.Select(code => Encode(code, target))).ToArray();
        return Types.SelectMany(type => type.GetMembers(Declared).OfType<MethodBase>())
            .Where(method => method.GetMethodBody()?.GetILAsByteArray() is { } body && instructions.Any(i => body.AsSpan().IndexOf(i) >= 0))
            .Select(method => GetOutermost(method.DeclaringType!).Name).Distinct().Order(StringComparer.Ordinal);
    }

    private static byte[] Encode(OpCode code, MethodBase target) =>
        [.. BitConverter.GetBytes(code.Value).Take(code.Size).Reverse(), .. BitConverter.GetBytes(target.MetadataToken)];

    private static Type GetOutermost(Type type) => type.DeclaringType is { } outer ? GetOutermost(outer) : type;
}
