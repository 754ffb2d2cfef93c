using Cluster.Contracts.V1;
using PlacementKeys = Cluster.Model.PlacementKeys;

namespace Cluster.Simulation.Tests.Clusters;

// The administrator sets, changes and removes placement rules.
internal sealed partial class Users
{
    public async Task AddWithRuleAsync()
    {
        var content = PickContent(isUnused: !_random.OneIn(4));
        await AddWholeAsync("adds with a rule", new(content, Wish.Administrator, PickRule()));

        // A change of tags is a reason to move it.
        _oracle.SetSettledHolders(content, []);
    }

    /// <summary>Uploads a new version without naming the rule of its base.</summary>
    public async Task AddVersionOfRuledAsync()
    {
        var earlier = _random.PickOrNull(cluster.Contents, cluster.Rules.HasHadRule);
        if (earlier is not null)
            await AddDeltaAsync(new(PickContent(isUnused: true), PickKeeper(earlier), PickOptions()) { Base = earlier });
    }

    public Task PinWithRuleAsync() => PinAsync(PickContent(isUnused: false), Wish.Administrator, PickRule());

    private PinOptions PickRule()
    {
        var (minimum, maximum) = _random.Pick([(1, 1), (1, 2), (2, 2), (2, 3)]);
        var (only, onePer) = _random.Pick([("zone=eu", "none"), ("none", "org"), ("zone=eu", "org"), ("none", "none")]);
        return new()
        {
            ReplicationFactorMin = minimum,
            ReplicationFactorMax = maximum,
            Metadata = { [PlacementKeys.Only] = only, [PlacementKeys.OnePer] = onePer },
        };
    }
}
