using Cluster.Gateway.Adder;
using Cluster.Model;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>Translates the options of Kubo's <c>add</c>. Each gives Kubo's CID, or an error that names it.</summary>
internal static class KuboAddOptions
{
    private const string DefaultHash = "sha2-256";

    // The REST API has these too, in fewer spellings.
    private static readonly (string Name, string? ShortName)[] SharedFlags =
    [
        ("wrap-with-directory", "w"), ("progress", "p"), ("recursive", "r"), ("hidden", "H"),
        ("raw-leaves", null), ("nocopy", null), ("stream-channels", null),
    ];

    /// <summary>Returns the parameters of a query, with the settings of the IPFS daemon for missing options.</summary>
    /// <exception cref="ProxyException">An option is invalid or not supported.</exception>
    public static AddParameters Parse(GoQuery query, ImportSettings settings, GoTime now)
    {
        if (query.GetFlag("only-hash", "n") == true)
            throw new ProxyException(500, "only-hash is not supported when adding to cluster");
        if (string.Join(", ", FindUnsupported(query)) is { Length: > 0 } names)
            throw new ProxyException(500, $"{names} is not supported when adding to cluster: add to an IPFS daemon, and pin the CID here");
        if (!AddParameters.TryParse(Normalize(query), now, out AddParameters parameters, out string error))
            throw new ProxyException(500, $"error parsing options:{error}");

        string hash = query.GetOption("hash") is { Length: > 0 } named ? named : settings.Hash ?? DefaultHash;
        bool needsVersion1 = !hash.Equals(DefaultHash, StringComparison.OrdinalIgnoreCase);
        int version = query.Get("cid-version").Length > 0 ? parameters.CidVersion : settings.CidVersion ?? (needsVersion1 ? 1 : 0);
        if (version == 0 && needsVersion1)
            throw new ProxyException(500, $"hash={hash} needs cid-version=1");
        return parameters with
        {
            FollowsKubo = true,
            Hash = hash,
            CidVersion = version,
            RawLeaves = query.GetFlag("raw-leaves") ?? settings.RawLeaves ?? (version > 0 || parameters.NoCopy),
            Chunker = query.GetOption("chunker", "s") is { Length: > 0 } chunker ? chunker : settings.Chunker ?? "",
            Trickle = parameters.Trickle || (query.GetFlag("trickle", "t") ?? (settings.Trickle && query.Get("layout").Length == 0)),
            NoPin = parameters.NoPin || query.GetFlag("pin") == false,
            Options = parameters.Options.Name.Length == 0 ? parameters.Options with { Name = query.Get("pin-name") } : parameters.Options,
            Shape = settings.Shape with
            {
                MaxFileLinks = query.GetNumber("max-file-links") ?? settings.Shape.MaxFileLinks,
                MaxDirectoryLinks = query.GetNumber("max-directory-links") ?? settings.Shape.MaxDirectoryLinks,
                HamtFanout = query.GetNumber("max-hamt-fanout") ?? settings.Shape.HamtFanout,
            },
        };
    }

    private static IEnumerable<string> FindUnsupported(GoQuery query)
    {
        // Here the profile comes from the configuration of the IPFS daemon.
        if (Ipld.ImportProfile.Find(query.Get("layout")) is { } profile)
            yield return $"layout={profile.Name}";
        foreach (string name in (string[])["inline", "preserve-mode", "preserve-mtime"])
        {
            if (query.GetFlag(name) == true)
                yield return name;
        }

        // The cluster has an option "mode" too.
        if (query.Get("mode") is not ("" or "0" or "recursive" or "direct"))
            yield return "mode";
        foreach (string name in (string[])["mtime", "mtime-nsecs", "to-files"])
        {
            if (query.Get(name) is not ("" or "0"))
                yield return name;
        }

        if (query.GetFlag("empty-dirs", "E") == false)
            yield return "empty-dirs=false";
    }

    private static GoQuery Normalize(GoQuery query)
    {
        var normalized = new GoQuery();
        foreach ((string name, string value) in query.Pairs)
            normalized.Add(name, value);
        foreach ((string name, string? shortName) in SharedFlags)
        {
            if (query.GetOption(name, shortName) is { } text)
                normalized.Set(name, CommandOptions.ParseFlag(text)?.ToString() ?? text);
        }

        return normalized;
    }
}
