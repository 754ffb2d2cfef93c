using System.Globalization;
using Cluster.Model;

namespace Cluster.Gateway.Adder;

/// <summary>The query parameters of <c>POST /add</c>.</summary>
public sealed record AddParameters
{
    /// <summary>Options of the pin. The mode and the update of the query are ignored.</summary>
    public required PinOptions Options { get; init; }

    /// <summary>Whether the upload consists of blocks that the client has made, as in a CAR file.</summary>
    public bool Car { get; init; }

    /// <summary>Whether a CAR file that lacks a block is refused. Otherwise it is taken for one part of its DAG.</summary>
    public bool MustBeWhole { get; init; }

    /// <summary>The role of the CAR file, if it leaves out known blocks.</summary>
    public DeltaPart Delta { get; init; }

    /// <summary>The change of a folder to which a piece or a delta belongs; null if it is none.</summary>
    public PushParameters? Push { get; init; }

    /// <summary>Whether the modes and times of the parts are stored.</summary>
    public bool KeepsAttributes { get; init; }

    /// <summary>An earlier version that the caller keeps; undefined if there is none.</summary>
    public Ipld.Cid Base { get; init; }

    /// <summary>The key under which the caller sends pieces; empty if there is none.</summary>
    public string UploadKey { get; init; } = "";

    /// <summary>The client's attempt to which a piece or a delta belongs; null if it names none.</summary>
    public Contracts.V1.UploadRun? Run { get; init; }

    /// <summary>Whether files become trickle DAGs.</summary>
    public bool Trickle { get; init; }

    /// <summary>Name of the chunker, validated when the files are added. Empty means <c>size-262144</c>.</summary>
    public string Chunker { get; init; } = "";

    /// <summary>Name of the hash function, validated when the files are added.</summary>
    public string Hash { get; init; } = "sha2-256";

    /// <summary>CID version, validated when the files are added.</summary>
    public int CidVersion { get; init; }

    /// <summary>Whether leaves are raw blocks without UnixFS.</summary>
    public bool RawLeaves { get; init; }

    /// <inheritdoc cref="Ipld.ImportOptions.Shape"/>
    public Ipld.DagShape Shape { get; init; } = new();

    /// <inheritdoc cref="Ipld.ImportOptions.FollowsKubo"/>
    public bool FollowsKubo { get; init; }

    /// <summary>Whether all top-level entries are wrapped in a directory.</summary>
    public bool Wrap { get; init; }

    /// <summary>Whether the response contains progress reports.</summary>
    public bool Progress { get; init; }

    /// <summary>The ID by which the client asks for which peers the upload waits; empty if it does not.</summary>
    public string ProgressId { get; init; } = "";

    /// <summary>Whether only the contacted peer receives the blocks.</summary>
    public bool Local { get; init; }

    /// <summary>Whether the root is not pinned.</summary>
    public bool NoPin { get; init; }

    /// <summary>Whether the upload is the first version of a new folder, so that its name must be free.</summary>
    public bool CreatesFolder { get; init; }

    /// <summary>Only an add that names itself as its base begins a history, because scripts give one name to millions of pins.</summary>
    public Contracts.V1.AddEffect Effect => CreatesFolder ? Contracts.V1.AddEffect.CreatesFolder
        : Options.Name.Length > 0 && Options.BaseName == Options.Name ? Contracts.V1.AddEffect.BeginsHistory
        : Contracts.V1.AddEffect.Unspecified;

    /// <summary>Whether the IPFS daemon references the files instead of storing their content.</summary>
    public bool NoCopy { get; init; }

    /// <summary>Whether the DAG is split into shards.</summary>
    public bool Shard { get; init; }

    /// <summary>Whether the response is a stream. Otherwise it is one array at the end.</summary>
    public bool Stream { get; init; } = true;

    /// <summary>Announced bytes of the upload; 0 if unknown.</summary>
    public long Length { get; init; }

    /// <summary>Parses a query.</summary>
    /// <param name="query">The query.</param>
    /// <param name="now">Start of <c>expire-in</c>.</param>
    /// <param name="parameters">The parsed parameters.</param>
    /// <param name="error">Error text of v1.1.6 for the first invalid parameter.</param>
    public static bool TryParse(GoQuery query, GoTime now, out AddParameters parameters, out string error)
    {
        ArgumentNullException.ThrowIfNull(query);
        parameters = new AddParameters { Options = PinOptions.Default };
        if (!PinOptionsQuery.TryParse(query, now, out PinOptions options, out error)) return false;
        if (query.Get("user-allocations").Split(',', StringSplitOptions.RemoveEmptyEntries).Length > (options.UserAllocations?.Count ?? 0))
            return Fail("user-allocations parameter is invalid: expected peer IDs, separated by commas", out error);
        Ipld.ImportProfile? profile = Ipld.ImportProfile.Find(query.Get("layout"));
        if (profile is null && query.Get("layout") is not ("" or "balanced" or "trickle")) return Fail("layout parameter is invalid", out error);
        if (query.Get("format") is not ("" or "unixfs" or PartAttributes.Format or "car" or "delta" or "piece" or "push"))
            return Fail("format parameter is invalid", out error);
        int version = profile?.CidVersion ?? 0;
        if (query.Get("cid-version") is { Length: > 0 } text && !int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out version))
            return Fail("parameter cid-version invalid", out error);
        var flags = new Dictionary<string, bool>(StringComparer.Ordinal);
        foreach ((string name, bool absent) in ((string, bool)[])[
            ("raw-leaves", version > 0), ("local", false), ("recursive", false), ("hidden", false), ("wrap-with-directory", false),
            ("shard", false), ("progress", false), ("stream-channels", true), ("nocopy", false), ("no-pin", false),
            ("whole", false)])
        {
            if (ParseFlag(query.Get(name), absent) is not { } flag) return Fail($"parameter {name} invalid", out error);
            flags[name] = flag;
        }

        if (options.Name.Length == 0 && query.Get("default-name") is { Length: > 0 } defaultName)
            options = options with { Name = defaultName, HasDefaultName = true };
        parameters = new AddParameters
        {
            Options = options with { Mode = PinMode.Recursive, PinUpdate = default },
            Car = query.Get("format") == "car",
            KeepsAttributes = query.Get("format") == PartAttributes.Format,
            MustBeWhole = flags["whole"] && query.Get("format") == "car",
            Trickle = query.Get("layout") == "trickle",
            Chunker = query.Get("chunker") is { Length: > 0 } chunker ? chunker : profile?.Chunker ?? "",
            Shape = profile?.Shape ?? new(),
            Hash = query.Get("hash") is { Length: > 0 } hash ? hash : "sha2-256",
            CidVersion = version,
            RawLeaves = flags["raw-leaves"],
            Wrap = flags["wrap-with-directory"],
            Progress = flags["progress"],
            ProgressId = query.Get("progress-id"),
            Local = flags["local"],
            NoPin = flags["no-pin"],
            NoCopy = flags["nocopy"],
            Shard = flags["shard"],
            Stream = flags["stream-channels"],
        };
        return TryParseDelta(query, ref parameters, out error);
    }

    private static bool TryParseDelta(GoQuery query, ref AddParameters parameters, out string error)
    {
        error = "";
        Ipld.Cid earlier = default;
        if (query.Get("base") is { Length: > 0 } text && !Ipld.Cid.TryParse(text, out earlier, out _))
            return Fail("base parameter is invalid: expected a CID", out error);
        bool isPinnedWhole = parameters is { Shard: false, Local: false, NoPin: false };
        parameters = parameters with { Base = isPinnedWhole ? earlier : default };

        // The placement rule of a base also holds for an upload that cannot use its blocks.
        parameters = parameters with { Options = parameters.Options with { Base = earlier, BaseName = query.Get("base-name") } };
        if (query.Get("format") is not ("delta" or "piece" or "push"))
            return true;

        if (!isPinnedWhole)
            return Fail("the formats delta, piece and push do not work with shard, local or no-pin", out error);
        DeltaPart part = query.Get("format") == "piece" ? DeltaPart.Piece : DeltaPart.Root;
        if (part == DeltaPart.Piece && query.Get("upload").Length == 0)
            return Fail("a piece needs the parameter upload, with a key that the client chooses", out error);
        if (ParseFlag(query.Get("trust-base"), absent: false) is not { } trustsBase)
            return Fail("parameter trust-base invalid", out error);
        PushParameters? push = null;
        bool isPush = query.Get("format") == "push" || (part == DeltaPart.Piece && query.Has("folder"));
        if (isPush && !PushParameters.TryParse(query, out push, out error))
            return false;
        parameters = parameters with { Push = push, Run = DeltaSources.CreateRun(query.Get("run"), trustsBase) };

        // The client has wrapped the files already. It decides by the status what to send next, so the response waits for the result.
        parameters = parameters with { Delta = part, UploadKey = query.Get("upload"), Car = true, Wrap = false, Stream = false };
        return true;
    }

    /// <summary>Parses a boolean like Go's <c>ParseBool</c>. An empty value counts as missing.</summary>
    private static bool? ParseFlag(string text, bool absent) => text switch
    {
        "" => absent,
        "1" or "t" or "T" or "TRUE" or "true" or "True" => true,
        "0" or "f" or "F" or "FALSE" or "false" or "False" => false,
        _ => null,
    };

    private static bool Fail(string text, out string error)
    {
        error = text;
        return false;
    }
}
