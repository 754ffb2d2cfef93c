using System.Text.Json;

namespace Cluster.Model.Configuration;

/// <summary>
/// A loaded and validated <c>service.json</c>. Sections that are missing in the file have default values; <see cref="Runs"/> tells which
/// optional components to start.
/// </summary>
public sealed record ClusterConfiguration
{
    /// <summary>The configuration directory, to which paths are relative.</summary>
    public required string Folder { get; init; }

    public required ClusterSection Cluster { get; init; }

    public required CrdtSection Crdt { get; init; }

    public required RaftSection Raft { get; init; }

    public required RestApiSection RestApi { get; init; }

    public required PinSvcApiSection PinSvcApi { get; init; }

    public required IpfsProxySection IpfsProxy { get; init; }

    public required IpfsHttpSection IpfsHttp { get; init; }

    public required StatelessSection Stateless { get; init; }

    public required PubsubMonSection PubsubMon { get; init; }

    public required BalancedSection Balanced { get; init; }

    public required DiskSection Disk { get; init; }

    public required PinQueueSection PinQueue { get; init; }

    public required TagsSection Tags { get; init; }

    public required MetricsSection Metrics { get; init; }

    public required TracingSection Tracing { get; init; }

    public required PebbleSection Pebble { get; init; }

    public required BadgerSection Badger { get; init; }

    public required Badger3Section Badger3 { get; init; }

    public required LevelDbSection LevelDb { get; init; }

    public ReplicasSection Replicas { get; init; } = new();

    public KuboSection Kubo { get; init; } = new();

    public MachineSection Machine { get; init; } = new();

    public ContentApiSection ContentApi { get; init; } = new();

    /// <summary>Known components in the file, as <c>section.component</c>.</summary>
    public IReadOnlySet<string> Present { get; init; } = new HashSet<string>();

    /// <summary>URL from which the configuration was downloaded; null if the file contains it.</summary>
    public string? Source { get; init; }

    /// <summary>Unknown components of known sections. They are kept when the file is written.</summary>
    internal IReadOnlyList<(string Section, string Component, JsonElement Json)> Unknown { get; init; } = [];

    /// <summary>A line for each key and variable that no component reads.</summary>
    internal IReadOnlyList<string> UnreadSettings { get; init; } = [];

    /// <summary>The keys of the file whose values a variable has replaced by others.</summary>
    internal IReadOnlyList<(string Path, string Variable)> OverriddenSettings { get; init; } = [];

    /// <summary>Lines that v1.1.6 logs while it loads this file.</summary>
    public IReadOnlyList<ConfigurationLogLine> Log { get; init; } = [];

    public bool RunsRestApi => Present.Contains("api.restapi");

    public bool RunsPinSvcApi => Present.Contains("api.pinsvcapi");

    public bool RunsIpfsProxy => Present.Contains("api.ipfsproxy");

    public bool RunsContentApi => Present.Contains("api.content");

    public bool RunsDiskInformer => Present.Contains("informer.disk");

    public bool RunsPinQueueInformer => Present.Contains("informer.pinqueue");

    public bool RunsTagsInformer => Present.Contains("informer.tags");

    /// <summary>
    /// <c>crdt</c> or <c>raft</c>. Empty if the file has none or both, which is the error <c>could not determine the consensus
    /// component</c>.
    /// </summary>
    public string Consensus => OnlyOneOf("consensus", "crdt", "raft");

    /// <summary>
    /// <c>pebble</c>, <c>badger3</c>, <c>badger</c> or <c>leveldb</c>. Empty if the file has none or several, which is the error <c>unknown
    /// datastore</c> for crdt.
    /// </summary>
    public string Datastore => OnlyOneOf("datastore", "pebble", "badger3", "badger", "leveldb");

    /// <summary>
    /// The directory in which v1.1.6 keeps its data: the one of the datastore, or with Raft <c>data_folder</c>, which is relative to the working
    /// directory. Empty if the consensus component or the datastore is not known.
    /// </summary>
    public string DataPath => Consensus == "raft" ? Raft.DataPath : Consensus.Length == 0 ? string.Empty : Datastore switch
    {
        "pebble" => Pebble.FolderPath,
        "badger3" => Badger3.FolderPath,
        "badger" => Badger.FolderPath,
        "leveldb" => LevelDb.FolderPath,
        _ => string.Empty,
    };

    /// <summary>The value of <see cref="DataPath"/> if the file does not set it.</summary>
    public string DefaultDataPath => LoadingContext.Combine(Folder, Consensus == "raft" ? "raft" : Datastore);

    /// <summary>Metrics by which pins are allocated. Without an allocator in the file, as in v1.1.6, only free space counts.</summary>
    public IReadOnlyList<string> AllocateBy => Runs("allocator.balanced") ? Balanced.AllocateBy : ["freespace"];

    /// <summary>Whether the file has a component, for example <c>api.restapi</c>.</summary>
    public bool Runs(string component) => Present.Contains(component);

    /// <summary>Returns the configuration with the content gateway turned on.</summary>
    public ClusterConfiguration WithContentApi() => this with { Present = Present.Append("api.content").ToHashSet(StringComparer.Ordinal) };

    /// <summary>Whether the peer runs a content gateway that serves pins only for keys and signed links.</summary>
    public bool ContentNeedsKey => RunsContentApi && ContentApi.NeedsKey;

    /// <summary>Returns the gateways for links: those of <c>console.gateways</c>, or else the peer's own content gateway.</summary>
    /// <param name="hostName">The name of this machine.</param>
    public IReadOnlyList<string> GetLinkGateways(string hostName) =>
        ContentNeedsKey ? []
        : RestApi.Console.Gateways.Count == 0 && RunsContentApi && ContentApi.GetLinkUrl(hostName) is { } url ? [url]
        : RestApi.Console.Gateways;

    /// <summary>Returns the file as v1.1.6 writes it, without a final line end.</summary>
    public string ToJson() => ConfigurationWriter.Write(this, everything: false, display: false);

    /// <summary>Returns all components with all keys and hidden secrets, for the log at startup.</summary>
    public string ToDisplayJson() => ConfigurationWriter.Write(this, everything: true, display: true);

    /// <summary>Like <see cref="ToJson"/>, with the defaults of the components that the file does not have.</summary>
    public string ToCompleteJson() => ConfigurationWriter.Write(this, everything: true, display: false);

    private string OnlyOneOf(string section, params ReadOnlySpan<string> components)
    {
        var found = string.Empty;
        foreach (var component in components)
        {
            if (!Runs(section + "." + component))
                continue;
            if (found.Length > 0)
                return string.Empty;
            found = component;
        }

        return found;
    }
}
