using Cluster.Contracts;
using Google.Protobuf;
using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The world of one seed: machines, network, contents and time, with the history of what has happened.</summary>
internal sealed class SimCluster : IDisposable
{
    private const int HistoryLines = 40;

    private static readonly Identity[] Identities = CreateIdentities(12);

    private readonly List<(string Text, Content? Subject)> _history = [];
    private readonly List<IDisposable> _disposables = [];
    private readonly List<Content> _allContents;
    private readonly TextWriter? _trace;

    /// <param name="seed">Decides everything.</param>
    /// <param name="folder">Receives the databases.</param>
    /// <param name="trace">Receives the whole history and the logs of the peers, if it is not null.</param>
    /// <param name="settings">Replaces the settings that the seed chooses, if it is not null.</param>
    public SimCluster(int seed, string folder, TextWriter? trace, ClusterSettings? settings = null)
    {
        (Folder, _trace, Random) = (folder, trace, new Random(seed));
        Scheduler = new Scheduler(Random);
        HasOnlyPartitions = seed % 300 is > 100 and <= 115;
        HasOnlyRot = seed % 300 is > 60 and <= 75;
        HasLimits = seed % 300 is > 75 and <= 100;
        HasDirectPins = seed % 300 is (> 90 and <= 100) or (> 180 and <= 210);
        HasSite = seed % 300 is > 200 and <= 260;
        Settings = settings ?? ClusterSettings.Choose(Random);
        HasVersions = seed % 300 is (> 20 and <= 50) or (> 195 and <= 200) or (> 240 and <= 260);
        if (seed % 300 is (> 50 and <= 60) or (> 115 and <= 120))
            Settings = Settings.WithFollowers(storeEverything: seed % 3 > 0);
        if (HasOnlyPartitions)
            Settings = Settings with { Cluster = Settings.Cluster with { DisableRepinning = false, AutoRebalance = false } };
        Files = seed % 300 > 260 ? ShardedFile.Create(seed) : [];

        // Such a grace lasts as long as the users act.
        if (Files.Count > 0 && seed % 2 == 0)
            Settings = Settings with { Tracker = Settings.Tracker with { UnpinGrace = TimeSpan.FromSeconds(70) } };
        HasSmallDisks = seed % 300 is > 120 and <= 180;
        if (HasSmallDisks)
            Settings = Settings.WithCollectionAndGrace();
        Network = new SimNetwork(this);
        var identities = Settings.Peers <= Identities.Length ? Identities : CreateIdentities(Settings.Peers);
        var chosen = Random.Sample(identities, Settings.Peers + Settings.Followers);
        Machines = [.. chosen.Select((identity, number) => new Machine(this, number, identity))];
        _disposables.AddRange(Machines);
        if (HasSmallDisks)
            Machines.ForEach(machine => machine.Disk = SimDiskSize.ChooseSmall(Random));
        TrustedPeers = [.. Members.Select(machine => machine.Id)];
        Contents = HasVersions ? Folders.CreateVersions(seed, Random) : Folders.CreateSimple(seed, ChooseLeafSize);
        _allContents = [.. Contents, .. Files.SelectMany(file => file.Parts.Append(file.Root)).Distinct()];
        Uploads = new UploadOracle(this);
        Deltas = new DeltaOracle(this);
        Shards = new ShardOracle(this);
        Oracle = new Oracle(this);
        Graces = new GraceOracle(this);
        Claims = new ClaimOracle(this);
        Sites = new SiteOracle(this);
        Fetches = new FetchOracle(this);
    }

    public Random Random { get; }

    public Scheduler Scheduler { get; }

    public ClusterSettings Settings { get; }

    /// <summary>
    /// Whether the run has only adds and partitions, as one in twenty does. Nearly everything else gives a copy a reason to move, and so
    /// hides the moves that have none.
    /// </summary>
    public bool HasOnlyPartitions { get; }

    /// <summary>
    /// Whether the run has only adds, rotten blocks and machines that are retired, as one in twenty does. In the other runs, the machine
    /// to be retired seldom has the last good copy of a content.
    /// </summary>
    public bool HasOnlyRot { get; }

    /// <summary>Whether the disks fill up, as they do in one run of five. They are enlarged when the faults end.</summary>
    public bool HasSmallDisks { get; }

    public string Folder { get; }

    public SimNetwork Network { get; }

    /// <summary>The machines that have not been destroyed.</summary>
    public List<Machine> Machines { get; }

    /// <summary>Those of them that are no followers.</summary>
    public IEnumerable<Machine> Members => Machines.Where(machine => !machine.IsFollower);

    public IReadOnlyList<PeerId> TrustedPeers { get; }

    public IReadOnlyList<Content> Contents { get; }

    /// <summary>The pieces that the gateways have made so far.</summary>
    public List<Content> Pieces { get; } = [];

    /// <summary>The files that are added in shards. Most runs have none.</summary>
    public IReadOnlyList<ShardedFile> Files { get; }

    /// <summary>The contents together with the pieces, and with the roots and the parts of the sharded files.</summary>
    public IReadOnlyList<Content> AllContents => _allContents;

    public UploadOracle Uploads { get; }

    public DeltaOracle Deltas { get; }

    public ShardOracle Shards { get; }

    public Oracle Oracle { get; }

    public GraceOracle Graces { get; }

    public ClaimOracle Claims { get; }

    public SiteOracle Sites { get; }

    public FetchOracle Fetches { get; }

    /// <summary>Whether two users have a fetch timeout and a quota, and a machine that is cut off loses the IPFS network too.</summary>
    public bool HasLimits { get; }

    /// <summary>Whether the administrator also pins root blocks alone.</summary>
    public bool HasDirectPins { get; }

    /// <summary>Whether the contents are versions of one folder, which are mostly sent as deltas and have their true sizes.</summary>
    public bool HasVersions { get; }

    /// <summary>Whether the users also publish a site.</summary>
    public bool HasSite { get; }

    /// <summary>How often each kind of event has happened.</summary>
    public Dictionary<string, int> Tally { get; } = [];

    /// <summary>The first violation with the history that led to it, or null.</summary>
    public string? Failure { get; private set; }

    public BrokenFeature BrokenFeature { get; init; }

    /// <summary>Whether all faults have ended.</summary>
    public bool IsRecovering { get; set; }

    public bool IsTracing => _trace is not null;

    public IEnumerable<string> History => _history.Select(entry => entry.Text);

    public Content FindContent(ByteString cid) => AllContents.First(content => content.Cid == cid);

    /// <summary>Finds a block by its hash, as an IPFS daemon does.</summary>
    public SimBlock FindBlock(Cid cid) =>
        AllContents.SelectMany(content => content.Blocks).First(block => block.Cid.Multihash.Digest.SequenceEqual(cid.Multihash.Digest));

    /// <summary>Returns the content of an upload. A root that is new is that of a piece, which has one leaf and then its root.</summary>
    public Content FindOrAddPiece(ByteString root, IReadOnlyList<Contracts.V1.Block> blocks)
    {
        if (_allContents.Find(content => content.Cid == root) is { } known)
            return known;
        var node = new SimBlock(root.ToCid(), blocks[1].Data) { Size = blocks[1].Data.Length };
        var piece = new Content($"piece{Pieces.Count}", node, FindBlock(blocks[0].Cid.ToCid()));
        Pieces.Add(piece);
        _allContents.Add(piece);
        Oracle.Add(piece);

        // Like purged content, pieces have no grace.
        Graces.OnPurging([piece]);
        return piece;
    }

    /// <summary>Returns the peer through which a user or an operator makes a call, or null if all are down.</summary>
    public PeerProcess? PickPeer() => Random.PickOrNull(Members.Select(machine => machine.Process).OfType<PeerProcess>());

    /// <summary>Adds a line to the history and counts its kind.</summary>
    public void Note(string kind, string text, Content? subject = null)
    {
        Count(kind);

        // An operator who repeats a command for minutes must not push the causes out of the history.
        if (!IsRecovering || subject is not null)
            _history.Add((Stamp(text), subject));
        Trace(text);
    }

    /// <summary>Counts an event that is too common for the history.</summary>
    public void Count(string kind) => Tally[kind] = Tally.GetValueOrDefault(kind) + 1;

    /// <summary>Writes a line of the trace, with names in place of CIDs and peer IDs.</summary>
    public void Trace(string text)
    {
        if (_trace is null)
            return;
        text = AllContents.Aggregate(text, (line, content) => line.Replace(content.Root.Cid.ToString(), content.ToString()));
        _trace.WriteLine(Stamp(Machines.Aggregate(text, (line, machine) => line.Replace(machine.Id.ToString(), machine.ToString()))));
    }

    /// <summary>Ends the run with a violation. If it concerns one content, the history leaves out the others.</summary>
    public void Fail(string violation, Content? subject = null)
    {
        var history = _history.Where(entry => subject is null || (entry.Subject ?? subject) == subject).Select(entry => entry.Text);
        Failure ??= string.Join('\n', [violation, $"  {Settings}", .. history.TakeLast(HistoryLines), Stamp("the violation")]);
    }

    public void DisposeAtEnd(IDisposable disposable) => _disposables.Add(disposable);

    public void Dispose() => _disposables.ForEach(disposable => disposable.Dispose());

    private static Identity[] CreateIdentities(int count) =>
        [.. Enumerable.Range(1, count).Select(number => new Identity(PrivateKey.FromEd25519Seed([.. new byte[31], (byte)number])))];

    private long ChooseLeafSize() => (HasSmallDisks ? Random.Pick([1L, 1, 2, 3, 4, 6, 9, 12]) : 1) * Content.BlockBytes;

    private string Stamp(string text) => $"{Scheduler.Now.TotalSeconds,9:0.000} {text}";
}
