using System.Security.Cryptography;
using System.Text;
using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model;
using Cluster.Model.Configuration;
using static System.FormattableString;

namespace Cluster.Follow.Volunteering;

/// <summary>A follower that runs its own Kubo, and keeps its repository within a budget of bytes.</summary>
internal sealed class Volunteer(Follower follower, long budget)
{
    private const string FileName = "max-size";
    private const string Reading = "reading the budget";

    public long Budget => budget;

    /// <summary>Kubo's gateway, which resolves a DNSLink name.</summary>
    public string Gateway => Invariant($"127.0.0.1:{FirstPort + 2}");

    /// <summary>
    /// The settings that the publisher must not choose, as variables, which outrank a fetched configuration. A grace or a ban on unpins
    /// would keep content that the share does not count.
    /// </summary>
    public Dictionary<string, string> Variables => new()
    {
        ["CLUSTER_KUBO_FOLDER"] = "ipfs",
        ["CLUSTER_KUBO_SWARMPORT"] = Invariant($"{FirstPort}"),
        ["CLUSTER_IPFSHTTP_NODEMULTIADDRESS"] = Invariant($"/ip4/127.0.0.1/tcp/{FirstPort + 1}"),
        ["CLUSTER_KUBO_GATEWAYMULTIADDRESS"] = Invariant($"/ip4/127.0.0.1/tcp/{FirstPort + 2}"),
        ["CLUSTER_IPFSHTTP_UNPINDISABLE"] = "false",
        ["CLUSTER_REPLICAS_UNPINGRACE"] = "0s",
        ["CLUSTER_REPLICAS_GCINTERVAL"] = "24h",
    };

    /// <summary>The ports follow from the name, so that a machine can run several volunteers and a Kubo of its owner.</summary>
    private int FirstPort => 20_000 + (BitConverter.ToUInt16(SHA256.HashData(Encoding.UTF8.GetBytes(follower.Name))) % 3000 * 3);

    /// <summary>Returns the volunteer with the given budget, or else with the remembered one; null for an ordinary follower.</summary>
    /// <exception cref="StartupException">The budget is invalid, or the follower has its pins in another IPFS daemon.</exception>
    public static Volunteer? Find(Follower follower, string? given = null)
    {
        var path = Path.Combine(follower.Folder.Root, FileName);
        if (given is null)
            return File.Exists(path) ? new(follower, Parse(ReadText(path), path)) : null;
        if (!File.Exists(path) && Supervision.KuboSetup.HasRun(follower.LoadDefaults()))
        {
            throw new StartupException(
                Reading, "this follower has its pins in your own IPFS daemon, which --max-size cannot limit. Use another name");
        }

        return new(follower, Parse(given, "--max-size"));
    }

    /// <summary>Remembers the budget for later starts.</summary>
    public void Save()
    {
        var path = Path.Combine(follower.Folder.Root, FileName);
        Commands.InitCommand.Write(path, () => ConfigurationFolder.WriteSecret(path, Invariant($"{budget}\n")));
    }

    /// <summary>Adds the tag by which the trusted peers know not to expect every pin here.</summary>
    public ClusterConfiguration AddTag(ClusterConfiguration configuration)
    {
        var section = configuration.RunsTagsInformer
            ? configuration.Tags
            : new TagsSection { Tags = null, MetricTtl = configuration.Disk.MetricTtl };
        var tags = section.Tags?.ToDictionary() ?? [];
        tags[Volunteers.Tag] = Invariant($"{budget}");
        return configuration with
        {
            Tags = section with { Tags = tags },
            Present = configuration.Present.Append("informer.tags").ToHashSet(StringComparer.Ordinal),
        };
    }

    /// <summary>Returns the lines of <c>info</c> about the share, as the tracker has last written it.</summary>
    public string DescribeShare()
    {
        var path = Path.Combine(follower.Folder.Root, Volunteers.ShareFileName);
        var share = !File.Exists(path) ? new() : Access(path, () =>
        {
            using var file = File.OpenRead(path);
            return ShareSummary.Parser.ParseDelimitedFrom(file);
        });
        var bytes = $"{SizeText.Format((ulong)share.HeldBytes)} of {SizeText.Format((ulong)budget)}";
        var pending = share.Pins - share.Held - share.WithoutRoom - share.TooLarge - share.WithoutSize;
        return Invariant($"Holding {share.Held:N0} of {share.Pins:N0} pins, {bytes}\n")
            + Invariant($"Skipped: {share.WithoutRoom:N0} for lack of space, {share.TooLarge:N0} too large for the budget, ")
            + Invariant($"{share.WithoutSize:N0} of unknown size\n")
            + (pending > 0 ? Invariant($"Still to be measured or fetched: {pending:N0}\n") : "")
            + (share.Unconfirmed > 0 ? Invariant($"Kept until a trusted peer confirms its copy: {share.Unconfirmed:N0}\n") : "")
            + (share.Frozen ? "No trusted peer is online, so all copies stay and no new ones are chosen.\n" : "");
    }

    private static long Parse(string text, string source) => ByteSize.TryParse(text.Trim(), out var bytes) && bytes >= Volunteers.MinBudget
        ? long.CreateSaturating(bytes)
        : throw new StartupException(Reading, $"{source} must be a size of at least 10MB with its unit, such as 200GB");

    private static string ReadText(string path) => Access(path, () => TextFileDecoder.Decode(File.ReadAllBytes(path)));

    private static T Access<T>(string path, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new StartupException("reading " + path, error.Message, error);
        }
    }
}
