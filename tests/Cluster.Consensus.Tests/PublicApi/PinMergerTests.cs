using Cluster.Consensus.Pins;
using Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Tests.PublicApi;

public sealed class PinMergerTests
{
    private static readonly Pin Existing = new()
    {
        Name = "invoices",
        Metadata = { ["team"] = "finance", ["year"] = "2025" },
        MinCopies = 2,
        MaxCopies = 3,
        ExpireTime = new() { Seconds = 2_000_000_000 },
        Origins = { "origin" },
        Type = PinType.Data,
        MaxDepth = 0,
    };

    private static PinOptions Kept => new()
    {
        Name = "invoices",
        Metadata = { ["team"] = "finance", ["year"] = "2025" },
        MinCopies = 2,
        MaxCopies = 3,
        ExpireTime = new() { Seconds = 2_000_000_000 },
        Origins = { "origin" },
        Direct = true,
    };

    [Fact]
    public void An_empty_request_keeps_every_option() => Assert.Equal(Kept, PinMerger.Merge(Existing, new(), new()));

    [Fact]
    public void Named_options_change_and_metadata_is_merged_by_key()
    {
        var expected = new PinOptions(Kept) { Name = "bills", Metadata = { ["year"] = "2026" }, ExpireTime = null, Direct = false };
        var given = new PinOptions { Name = "bills", Metadata = { ["year"] = "2026" } };

        Assert.Equal(expected, PinMerger.Merge(Existing, given, new() { ReplaceMode = true, ReplaceExpiry = true }));
    }

    [Theory]
    [InlineData(1, 0, 1, 3)]
    [InlineData(0, 5, 2, 5)]
    [InlineData(4, 0, 4, 4)]
    [InlineData(0, 1, 1, 1)]
    [InlineData(-1, 0, -1, -1)]
    public void A_lone_factor_changes_the_other_only_if_it_must(int min, int max, int mergedMin, int mergedMax)
    {
        var merged = PinMerger.Merge(Existing, new() { MinCopies = min, MaxCopies = max }, new());

        Assert.Equal((mergedMin, mergedMax), (merged.MinCopies, merged.MaxCopies));
    }
}
