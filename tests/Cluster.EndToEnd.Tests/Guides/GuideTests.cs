using Cluster.EndToEnd.Tests.Modest;
using Cluster.EndToEnd.Tests.Setup;

namespace Cluster.EndToEnd.Tests.Guides;

/// <summary>Types the commands of each guide as they stand, beside real Kubo, and compares their output with the page.</summary>
public sealed class GuideTests
{
    private const int Shares = 3;

    public static TheoryData<string> SlowGuides => [.. Guide.List(GuidePart.Slow).Select(static guide => guide.Name)];

    /// <summary>Returns one share of the quick guides. xunit runs the tests of a class in turn, so each share has its own class.</summary>
    public static TheoryData<string> GetQuickGuides(int share) =>
        [.. Guide.List(GuidePart.Quick).Where((_, index) => index % Shares == share).Select(static guide => guide.Name)];

    /// <summary>Returns one share of the guides that have quick or slow commands.</summary>
    public static TheoryData<string> GetGuides(int share) =>
    [
        .. Guide.List(GuidePart.Quick).Concat(Guide.List(GuidePart.Slow)).Select(static guide => guide.Name).Distinct()
            .Where((_, index) => index % Shares == share),
    ];

    [MachineTheory]
    [Trait("Category", "Long")]
    [MemberData(nameof(SlowGuides))]
    public Task The_commands_of_a_slow_guide_print_what_it_shows(string page) => FollowAsync(page, GuidePart.Slow);

    [Theory]
    [InlineData("a  12D3KooWabc 2026-01-02 03:04:05\nb", "b\na 12D3KooWxyz 2027-11-12 13:14:15", true)]
    [InlineData("holder ...\n...", "holder two\nmore", true)]
    [InlineData("added Qmabc", "added Qmabd", false)]
    [InlineData("a", "a\nan error", false)]
    [InlineData("a\na", "a", false)]
    [InlineData("", "an error", false)]
    public void Output_may_differ_only_in_ids_times_order_and_marked_places(string shown, string actual, bool matches) =>
        Assert.Equal(matches, Screen.Matches(shown, actual));

    private static Task FollowAsync(string page, GuidePart part, params MachineLimits[] profile) =>
        FollowAsync(page, "crdt", part, profile);

    private static async Task FollowAsync(string page, string mode, GuidePart part, params MachineLimits[] profile)
    {
        var guide = Guide.Read(page, mode);
        await using var reader = await GuideFixture.CreateAsync(profile);
        reader.Mode = mode;
        try
        {
            foreach (var step in guide.GetSteps(GuidePart.Quick, part))
                await reader.TakeAsync(step);
        }
        finally
        {
            await reader.Transcript.SaveAsync(guide, part, mode);
        }

        Assert.True(reader.Transcript.Differences.Count == 0, string.Join('\n', reader.Transcript.Differences));
        await reader.CheckHealthAsync();
        Assert.Equal(0, reader.MemoryKills);
    }

    public sealed class BehindRouter
    {
        [MachineTheory]
        [Trait("Category", "Long")]
        [InlineData("start/three-machines.md")]
        [InlineData("operate/dead-machine.md")]
        public Task A_guide_works_after_a_new_address_and_behind_a_full_queue(string page) =>
            FollowAsync(page, GuidePart.Slow, MachineLimits.RouterProfile);
    }

    public sealed class InRaftMode
    {
        public static TheoryData<string> OperatorGuides =>
        [
            .. Guide.List(GuidePart.Quick).Concat(Guide.List(GuidePart.Slow))
                .Where(static guide => guide.Name.StartsWith("operate/", StringComparison.Ordinal))
                .Where(static guide => guide.Steps.Any(static step => step is Guide.Instruction { Verb: "cluster" }))
                .Select(static guide => guide.Name).Distinct(),
        ];

        [MachineTheory]
        [Trait("Category", "Long")]
        [MemberData(nameof(OperatorGuides))]
        public Task A_guide_for_operators_works(string page) => FollowAsync(page, "raft", GuidePart.Slow);
    }

    public sealed class FirstShare
    {
        [MachineTheory]
        [MemberData(nameof(GetQuickGuides), 0, MemberType = typeof(GuideTests))]
        public Task The_commands_of_a_guide_print_what_it_shows(string page) => FollowAsync(page, GuidePart.Quick);

        [MachineTheory]
        [Trait("Category", "Long")]
        [MemberData(nameof(GetGuides), 0, MemberType = typeof(GuideTests))]
        public Task A_guide_works_on_modest_machines(string page) => FollowAsync(page, GuidePart.Slow, MachineLimits.StandardProfile);
    }

    public sealed class SecondShare
    {
        [MachineTheory]
        [MemberData(nameof(GetQuickGuides), 1, MemberType = typeof(GuideTests))]
        public Task The_commands_of_a_guide_print_what_it_shows(string page) => FollowAsync(page, GuidePart.Quick);

        [MachineTheory]
        [Trait("Category", "Long")]
        [MemberData(nameof(GetGuides), 1, MemberType = typeof(GuideTests))]
        public Task A_guide_works_on_modest_machines(string page) => FollowAsync(page, GuidePart.Slow, MachineLimits.StandardProfile);
    }

    public sealed class ThirdShare
    {
        [MachineTheory]
        [MemberData(nameof(GetQuickGuides), 2, MemberType = typeof(GuideTests))]
        public Task The_commands_of_a_guide_print_what_it_shows(string page) => FollowAsync(page, GuidePart.Quick);

        [MachineTheory]
        [Trait("Category", "Long")]
        [MemberData(nameof(GetGuides), 2, MemberType = typeof(GuideTests))]
        public Task A_guide_works_on_modest_machines(string page) => FollowAsync(page, GuidePart.Slow, MachineLimits.StandardProfile);
    }
}
