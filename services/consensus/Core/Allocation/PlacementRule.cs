using Cluster.Consensus.Metrics;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Allocation;

/// <summary>
/// The rule of a pin for where its copies may be, together with the known tags of the peers. Every choice of a new holder passes through
/// <see cref="Admits"/>. A peer whose tags are unknown is neither admitted nor forbidden: it gets no copy, and keeps one. Does no I/O.
/// </summary>
public sealed class PlacementRule
{
    private const int MaxLength = 500;

    private readonly (string Tag, string Value)[] _only;
    private readonly string[] _onePer;
    private readonly TagLookup _tags;

    private PlacementRule((string, string)[] only, string[] onePer, TagLookup tags) => (_only, _onePer, _tags) = (only, onePer, tags);

    /// <summary>The rule of a pin that has none. It admits every peer.</summary>
    public static PlacementRule None { get; } = new([], [], static (_, _) => default);

    public bool IsNone => _only.Length + _onePer.Length == 0;

    private IEnumerable<string> TagNames => _only.Select(static condition => condition.Tag).Concat(_onePer);

    /// <summary>Returns the rule of a pin. An invalid one, which only an older peer accepts, must not stop repairs and is none.</summary>
    public static PlacementRule Read(Pin? pin, TagLookup tags) =>
        pin is { Type: PinType.Data } && TryParse(pin.Options.Metadata, tags, out var rule, out _) ? rule : None;

    /// <summary>Reads the <see cref="PlacementKeys"/> in the metadata of a pin.</summary>
    public static bool TryParse(Metadata? metadata, TagLookup tags, out PlacementRule rule, out string error)
    {
        (rule, error) = (None, string.Empty);
        if (!PlacementKeys.AreIn(metadata))
            return true;
        var (onlyText, onePerText) = (metadata!.GetValueOrDefault(PlacementKeys.Only), metadata!.GetValueOrDefault(PlacementKeys.OnePer));
        if (onlyText?.Length > MaxLength || onePerText?.Length > MaxLength)
        {
            error = $"each part of a placement rule may have at most {MaxLength} characters";
            return false;
        }

        var only = Array.ConvertAll(Split(onlyText), static condition => condition.Split('=', StringSplitOptions.TrimEntries));
        var onePer = Split(onePerText);
        if (only.Any(static sides => sides is not [[.., not '!'], [_, ..]]))
            error = $"--only ({PlacementKeys.Only}) cannot be \"{onlyText}\". Write TAG=VALUE, such as law=eu, or none";
        else if (only.DistinctBy(static sides => sides[0]).Count() < only.Length)
            error = $"--only ({PlacementKeys.Only}) names a tag twice, but all conditions must hold. Give those peers a common tag instead";
        else if (onePer.Any(static tag => tag.Length == 0 || tag.Contains('=', StringComparison.Ordinal)))
            error = $"--one-per ({PlacementKeys.OnePer}) cannot be \"{onePerText}\". Write the name of a tag, such as org, or none";
        else
            rule = new(Array.ConvertAll(only, static sides => (sides[0], sides[1])), onePer, tags);
        return error.Length == 0;

        static string[] Split(string? text) => text is null or PlacementKeys.None ? [] : text.Split(',', StringSplitOptions.TrimEntries);
    }

    /// <summary>Returns whether a peer may become a holder beside the holders that stay.</summary>
    public bool Admits(PeerId peer, IEnumerable<PeerId> staying) => IsNone || FindObstacle(peer, staying) is null;

    /// <summary>Returns why a peer is not admitted, as the rest of a sentence about it; null if it is admitted.</summary>
    public string? FindObstacle(PeerId peer, IEnumerable<PeerId> staying) => FindViolation(peer, staying)
        ?? (TagNames.FirstOrDefault(tag => !_tags(peer, tag).IsCurrent) is { } silent ? $"does not publish the tag {silent}" : null);

    /// <summary>Returns how a holder is known to break the rule, as the rest of a sentence about it; null if it is not.</summary>
    public string? FindViolation(PeerId peer, IEnumerable<PeerId> staying)
    {
        if (TagNames.FirstOrDefault(tag => _tags(peer, tag).Value is "") is { } lacking)
            return $"has no tag {lacking} or is not trusted";
        foreach (var (tag, wanted) in _only)
        {
            if (_tags(peer, tag).Value is { } value && value != wanted)
                return $"has {tag}={value}";
        }

        foreach (var tag in _onePer)
        {
            if (_tags(peer, tag).Value is { } value && staying.Any(other => other != peer && _tags(other, tag).Value == value))
                return $"shares {tag}={value} with another holder";
        }

        return null;
    }

    /// <summary>Returns the holders that are to be replaced. Of several that must not share a tag, the first one stays.</summary>
    public PeerId[] FindMisplaced(IEnumerable<PeerId> holders)
    {
        if (IsNone)
            return [];
        List<PeerId> kept = [], misplaced = [];
        foreach (var peer in holders)
            (FindViolation(peer, kept) is null ? kept : misplaced).Add(peer);
        return [.. misplaced];
    }

    /// <summary>Returns the holders, followed by each candidate that is admitted beside all before it.</summary>
    public List<PeerId> Extend(IEnumerable<PeerId> holders, IEnumerable<PeerId> candidates)
    {
        List<PeerId> all = [.. holders];
        foreach (var peer in candidates)
        {
            if (!all.Contains(peer) && Admits(peer, all))
                all.Add(peer);
        }

        return all;
    }

    /// <summary>Returns the rule in words, such as "only region=eu, one per org".</summary>
    public override string ToString() => string.Join(
        ", ", _only.Select(static each => $"only {each.Tag}={each.Value}").Concat(_onePer.Select(static tag => $"one per {tag}")));
}
