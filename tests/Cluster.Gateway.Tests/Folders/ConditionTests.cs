using Cluster.Contracts.Api.V1;
using Cluster.Fuzzing;
using Cluster.Gateway.Folders;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.Tests.Folders;

/// <summary>The paths of steps and of their conditions, which decide whether two changes may share a version.</summary>
public sealed class ConditionTests
{
    private readonly Random _random = new(1);

    [Fact]
    public void A_condition_meets_a_change_exactly_if_one_path_lies_within_the_other()
    {
        for (var round = 0; round < 3000; round++)
        {
            var changed = CreateNames();
            var required = CreateNames();
            var put = new FolderStep { Put = new() { Path = Spell(changed) } };
            var guarded = new FolderStep { Conditions = { new PathCondition { Path = Spell(required), Free = true } } };

            var meets = ChangedPaths.List(guarded).Any(new ChangedPaths(ChangedPaths.List(put)).Touches);

            Assert.Equal(changed.Zip(required).All(static names => names.First == names.Second), meets);
        }
    }

    [Fact]
    public void Any_step_has_plain_paths_or_is_rejected()
    {
        FolderStep[] corpus =
        [
            new() { Put = new() { Path = "a/./b" }, Conditions = { new PathCondition { Path = "/a//b/", Free = true } } },
            new() { Move = new() { From = "a/..b", To = "c" }, Conditions = { new PathCondition { Path = "c", Cid = "bafkqaaa" } } },
        ];
        FuzzRunner.Run(Fuzz, [.. corpus.Select(static step => step.ToByteArray())], 5_000, seed: 1);
    }

    private static void Fuzz(ReadOnlySpan<byte> input)
    {
        try
        {
            var paths = ChangedPaths.List(FolderStep.Parser.ParseFrom(input)).ToList();
            Check.That(paths.TrueForAll(new ChangedPaths(paths).Touches), "a step could share a version with itself");
            var names = paths.Where(static path => path.Length > 0).SelectMany(static path => path.Split('/'));
            Check.That(!names.Any(static name => name is "" or "." or ".."), "a path has two spellings, or leads out of the folder");
        }
        catch (Exception error) when (error is InvalidProtocolBufferException or RpcException { StatusCode: StatusCode.InvalidArgument })
        {
            // Rejected, as it should be.
        }
    }

    private string[] CreateNames() => _random.GetItems(["a", "ab", "a.", "b"], _random.Next(1, 4));

    private string Spell(string[] names) => string.Concat(names.Select(name => _random.GetItems(["/", "//", "/./"], 1)[0] + name));
}
