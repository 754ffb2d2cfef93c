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
    private readonly HashSet<RunFeature> _features;
    private readonly TextWriter? _trace;

    /// <param name="seed">Decides everything.</param>
    /// <param name="folder">Receives the databases.</param>
    /// <param name="trace">Receives the whole history and the logs of the peers, if it is not null.</param>
    /// <param name="settings">Replaces the settings that the seed chooses, if it is not null.</param>
    /// <param name="features">The features that go with such settings. Without settings, whether the seed may draw Raft mode.</param>
    public SimCluster(int seed, string folder, TextWriter? trace, ClusterSettings? settings = null, params RunFeature[] features)
    {
        Seed = seed;
        Folder = folder;
        _trace = trace;
        Random = new Random(seed);
        Choices = new StepRandom(seed);
        Scheduler = new Scheduler(Random);
        _features = settings is null ? RunFeatures.Draw(seed, features.Contains(RunFeature.Raft)) : [.. features];
        Settings = settings ?? ClusterSettings.Choose(Choices);
        if (Has(RunFeature.Followers))
            Settings = Settings.WithFollowers(storeEverything: !Choices.OneIn(3));
        if (HasVolunteers)
            Settings = Settings.WithVolunteers();
        if (HasOnlyPartitions)
            Settings = Settings with { Cluster = Settings.Cluster with { DisableRepinning = false, AutoRebalance = false } };
        Files = Has(RunFeature.Shards) ? ShardedFile.Create(seed) : [];

        // Such a grace lasts as long as the users act.
        if (Files.Count > 0 && Choices.OneIn(2))
            Settings = Settings with { Tracker = Settings.Tracker with { UnpinGrace = TimeSpan.FromSeconds(70) } };
        if (HasSmallDisks)
            Settings = Settings.WithCollectionAndGrace();
        if (Has(RunFeature.Retention))
            Settings = Settings with { Tracker = Settings.Tracker with { MinRetention = TimeSpan.FromSeconds(25) } };
        if (Has(RunFeature.Queues))
            Settings = Settings with { Tracker = Settings.Tracker with { ConcurrentPins = 1 } };
        Network = new SimNetwork(this);
        Raft = Has(RunFeature.Raft) ? new SimRaftNetwork(this) : null;
        var identities = Settings.Peers <= Identities.Length ? Identities : CreateIdentities(Settings.Peers);
        var chosen = Random.Sample(identities, Settings.Peers + Settings.Followers);
        Machines = [.. chosen.Select((identity, number) => new Machine(this, number, identity))];
        _disposables.AddRange(Machines);
        if (HasSmallDisks)
            Machines.ForEach(machine => machine.Disk = SimDiskSize.ChooseSmall(Random));
        TrustedPeers = [.. Members.Select(machine => machine.Id)];
        Contents = HasVersions ? Folders.CreateVersions(seed, Random) : Folders.CreateSimple(seed, ChooseLeafSize);
        _allContents = [.. Contents, .. Files.SelectMany(file => file.Parts.Append(file.Root)).Distinct()];
        Excuses = new Excuses(this);
        Uploads = new UploadOracle(this);
        Deltas = new DeltaOracle(this);
        Shards = new ShardOracle(this);
        Oracle = new Oracle(this);
        Deletions = new DeletionOracle(this);
        Updates = new UpdateOracle(this);
        Scrubs = new ScrubOracle(this);
        Graces = new GraceOracle(this);
        Collections = new CollectionOracle(this);
        Space = new SpaceOracle(this);
        Claims = new ClaimOracle(this);
        Sites = new SiteOracle(this);
        Fetches = new FetchOracle(this);
        Rules = new RuleOracle(this);
        Slowness = new Slowness(this);
        Volunteers = new VolunteerOracle(this);
        OlderPeers = new OlderPeerOracle(this);
    }

    public int Seed { get; }

    /// <summary>Decides latencies and the order of events, and is the generator of the product.</summary>
    public Random Random { get; }

    public StepRandom Choices { get; }

    /// <summary>The numbers of the steps to run; null for all. A step is one action of a user or an operator, or one fault.</summary>
    public int[]? SelectedSteps { get; init; }

    public List<int> StartedSteps { get; } = [];

    public Scheduler Scheduler { get; }

    public ClusterSettings Settings { get; }

    public bool HasOnlyPartitions => Has(RunFeature.OnlyPartitions);

    public bool HasOnlyRot => Has(RunFeature.OnlyRot);

    public bool HasSmallDisks => Has(RunFeature.SmallDisks);

    public bool HasLimits => Has(RunFeature.Limits);

    public bool HasDirectPins => Has(RunFeature.DirectPins);

    public bool HasVersions => Has(RunFeature.Versions);

    public bool HasVolunteers => Has(RunFeature.Volunteers) && !Has(RunFeature.Followers);

    public bool HasSite => Has(RunFeature.Site);

    public string Folder { get; }

    public SimNetwork Network { get; }

    /// <summary>The network of Raft; null in CRDT mode.</summary>
    public SimRaftNetwork? Raft { get; }

    /// <summary>The machines that have not been destroyed.</summary>
    public List<Machine> Machines { get; }

    /// <summary>Those of them that are no followers.</summary>
    public IEnumerable<Machine> Members => Machines.Where(machine => !machine.IsFollower);

    public List<PeerId> TrustedPeers { get; }

    public IReadOnlyList<Content> Contents { get; }

    /// <summary>The pieces that the gateways have made so far.</summary>
    public List<Content> Pieces { get; } = [];

    /// <summary>The files that are added in shards. Most runs have none.</summary>
    public IReadOnlyList<ShardedFile> Files { get; }

    /// <summary>The contents together with the pieces, and with the roots and the parts of the sharded files.</summary>
    public IReadOnlyList<Content> AllContents => _allContents;

    public Excuses Excuses { get; }

    public UploadOracle Uploads { get; }

    public DeltaOracle Deltas { get; }

    public ShardOracle Shards { get; }

    public Oracle Oracle { get; }

    public DeletionOracle Deletions { get; }

    public UpdateOracle Updates { get; }

    public ScrubOracle Scrubs { get; }

    public GraceOracle Graces { get; }

    public CollectionOracle Collections { get; }

    public SpaceOracle Space { get; }

    public ClaimOracle Claims { get; }

    public SiteOracle Sites { get; }

    public FetchOracle Fetches { get; }

    public RuleOracle Rules { get; }

    public Slowness Slowness { get; }

    public VolunteerOracle Volunteers { get; }

    public OlderPeerOracle OlderPeers { get; }

    /// <summary>How often each kind of event has happened.</summary>
    public Dictionary<string, int> Tally { get; } = [];

    /// <summary>The first violation with the history that led to it, or null.</summary>
    public string? Failure { get; private set; }

    public BrokenFeature BrokenFeature { get; init; }

    /// <summary>Whether the new roots that gateways make are versions of folders, and not pieces.</summary>
    public bool ChangesFolders { get; init; }

    /// <summary>Is called with the root and the blocks of each upload that a peer receives.</summary>
    public Action<ByteString, IReadOnlyList<Contracts.V1.Block>>? Receiving { get; set; }

    /// <summary>Whether all faults have ended.</summary>
    public bool IsRecovering { get; set; }

    public bool IsTracing => _trace is not null;

    public IEnumerable<string> History => _history.Select(entry => entry.Text);

    public bool Has(RunFeature feature) => _features.Contains(feature);

    /// <summary>Returns an identity that no machine has had, and trusts it.</summary>
    public Identity AddIdentity()
    {
        var identity = Identities.First(each => !TrustedPeers.Contains(each.Id) && !Machines.Exists(machine => machine.Id == each.Id));
        TrustedPeers.Add(identity.Id);
        return identity;
    }

    /// <summary>Adds a content that the users do not choose.</summary>
    public void AddContent(Content content)
    {
        _allContents.Add(content);
        Oracle.Add(content);
    }

    public Content FindContent(ByteString cid) => AllContents.First(content => content.Cid == cid);

    /// <summary>Finds a block by its hash, as an IPFS daemon does.</summary>
    public SimBlock FindBlock(Cid cid) =>
        AllContents.SelectMany(content => content.Blocks).First(block => block.Cid.Multihash.Digest.SequenceEqual(cid.Multihash.Digest));

    /// <summary>Returns the content of an upload. A root that is new is that of a piece, which has one leaf and then its root.</summary>
    public Content FindOrAddPiece(ByteString root, IReadOnlyList<Contracts.V1.Block> blocks)
    {
        Receiving?.Invoke(root, blocks);
        if (_allContents.Find(content => content.Cid == root) is { } known)
            return known;
        if (ChangesFolders)
            return AddVersion(root, blocks);
        var node = new SimBlock(root.ToCid(), blocks[1].Data) { Size = blocks[1].Data.Length };
        var piece = new Content($"piece{Pieces.Count}", node, FindBlock(blocks[0].Cid.ToCid()));
        Pieces.Add(piece);
        AddContent(piece);

        // Like purged content, pieces have no grace.
        Graces.OnPurging([piece]);
        return piece;
    }

    /// <summary>Returns the peer through which a user or an operator makes a call, or null if all are down.</summary>
    public PeerProcess? PickPeer() => Choices.PickOrNull(Members, machine => machine is { Process: not null, IsOlder: false })?.Process;

    /// <summary>Lets time pass at once. Each timer that falls due fires once, so a day costs no more than a few seconds do.</summary>
    /// <param name="time">The length of the leap.</param>
    /// <param name="isSuspension">Whether the pings stop meanwhile, as if all machines had been suspended.</param>
    public void Leap(TimeSpan time, bool isSuspension = false)
    {
        Note("leaps in time", $"{time.TotalMinutes} minutes pass");
        Scheduler.Skip(time);
        Oracle.OnDisturbed(Machines);
        Oracle.ExpireWishes();
        if (!isSuspension)
            Machines.ForEach(machine => machine.Process?.Monitor.Renew());
    }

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
        if (Failure is null)
            new RecordTracer(this).TraceChanges();
        var history = _history.Where(entry => subject is null || (entry.Subject ?? subject) == subject).Select(entry => entry.Text);
        var setup = $"  {Settings}, features [{string.Join(' ', _features)}]";
        Failure ??= string.Join('\n', [violation, setup, .. history.TakeLast(HistoryLines), Stamp("the violation")]);
    }

    public void DisposeAtEnd(IDisposable disposable) => _disposables.Add(disposable);

    public void Dispose() => _disposables.ForEach(disposable => disposable.Dispose());

    private static Identity[] CreateIdentities(int count) =>
        [.. Enumerable.Range(1, count).Select(number => new Identity(PrivateKey.FromEd25519Seed([.. new byte[31], (byte)number])))];

    /// <summary>Adds a version or a piece, which is a directory of raw leaves. Unsent leaves are those of earlier contents.</summary>
    private Content AddVersion(ByteString root, IReadOnlyList<Contracts.V1.Block> blocks)
    {
        var known = AllContents.SelectMany(content => content.Blocks).Distinct().ToDictionary(block => block.Cid);
        foreach (var block in blocks)
            known.TryAdd(block.Cid.ToCid(), new(block.Cid.ToCid(), ByteString.CopyFrom(block.Data.Span)) { Size = block.Data.Length });
        var node = known[root.ToCid()];
        var links = DagPbNode.Decode(node.Bytes.ToByteArray()).Links;
        SimBlock[] leaves = [.. links.Select(link => known[link.Cid]).Distinct()];
        var version = new Content($"version{_allContents.Count}", node, leaves.FirstOrDefault(node), [.. leaves.Skip(1)]);
        AddContent(version);

        // The head and the pieces of a resumable upload have no grace. A piece numbers its leaves.
        if (links is [] or [{ Name: "0000" }])
            Graces.OnPurging([version]);
        return version;
    }

    private long ChooseLeafSize() => (HasSmallDisks ? Random.Pick([1L, 1, 2, 3, 4, 6, 9, 12]) : 1) * Content.BlockBytes;

    private string Stamp(string text) => $"{Scheduler.Now.TotalSeconds,9:0.000} {text}";
}
