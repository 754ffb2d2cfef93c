using Cluster.Model;
using Cluster.Model.PinningService;

namespace Cluster.Consensus.Undo;

/// <summary>The record that a restore writes. No I/O.</summary>
public static class RestoreRule
{
    /// <summary>Returns whether the expiry of a pin has passed.</summary>
    public static bool HasExpired(Pin pin, GoTime now) => pin.Options.HasExpiry && pin.Options.ExpireAt <= now;

    /// <summary>Returns the removed pin as a new write, without the options that would remove it again at once.</summary>
    /// <param name="removed">The last record.</param>
    /// <param name="isRequested">Whether a request of the Pinning Service API names the CID.</param>
    /// <param name="now">The current time.</param>
    public static Pin Apply(Pin removed, bool isRequested, GoTime now)
    {
        var options = HasExpired(removed, now) ? removed.Options with { ExpireAt = GoTime.Zero } : removed.Options;
        if (!isRequested && RequestedContent.IsMarked(removed))
        {
            var rest = options.Metadata!.Where(entry => entry.Key != RequestedContent.Key).ToArray();
            options = RequestedContent.Release(removed, now)?.Options
                ?? options with { Metadata = rest.Length == 0 ? null : Metadata.From(rest) };
        }

        // By the timestamp a tracker tells this pin from the one that a repeated removal names.
        return removed with { Options = options, Timestamp = now };
    }
}
