using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Ipld;
using Libp2p;
using ServingVerdict = Cluster.Contracts.V1.ServingVerdict;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Serving;

/// <summary>Decides from the pinset whether a root may be served, and which peers to ask for it. Thread-safe.</summary>
internal sealed class ContentLocator(
    IConsensus consensus,
    IPeerCalls calls,
    MetricCache metrics,
    SharedCatchUp catchUp,
    ClusterOptions options,
    IServedNames? names = null,
    IDenials? denials = null)
{
    public const int MaxHolders = 8;

    public DenialList Denials => denials?.Current ?? DenialList.Empty;

    public bool IsDenied(Cid cid) => denials?.IsDenied(cid) == true;

    public async Task<V1.ContentLocation> LocateAsync(V1.LocateRequest request, CancellationToken cancellationToken)
    {
        var site = request.Cid.IsEmpty ? FindSite(request) : null;
        if (request.Cid.IsEmpty && site?.Root is null)
            return new() { Verdict = site is null ? ServingVerdict.Unknown : ServingVerdict.Unpublished, Site = site?.Name ?? "" };
        var root = site?.Root ?? request.Cid.ToCid();
        var pin = FindPin(root);
        if (pin is null && (request.CatchUp || site is not null) && !IsDenied(root))
        {
            await catchUp.WaitAsync(cancellationToken);
            pin = FindPin(root);
        }

        var location = new V1.ContentLocation
        {
            Verdict = IsDenied(root) ? ServingVerdict.Denied
                : pin is null && site is not null ? ServingVerdict.Unpublished
                : Judge(pin),
            Root = (pin?.Cid ?? root).ToByteString(),
            HasDenials = Denials.Cids.Count > 0,
            DenialsRevision = Denials.Revision,
            Site = site?.Name ?? string.Empty,
            EarlierRoots = { (site?.EarlierRoots ?? []).Select(static earlier => earlier.ToByteString()) },
            WebStyle = site is { HasWebStyle: true },
            VersionHost = site is { IsVersionHost: true },
        };
        if (Judge(pin) == ServingVerdict.Pinned)
        {
            location.Holders.Add(await ChooseHoldersAsync(pin, cancellationToken));
            IEnumerable<PeerId> holders = pin!.IsOnAllPeers ? await consensus.PeersAsync(cancellationToken) : pin.Allocations ?? [];
            location.HasUntrustedHolders = !options.FollowerMode && !holders.All(consensus.IsTrusted);
        }

        return location;
    }

    /// <summary>
    /// Returns the peers to ask: those that the pin is allocated to, then other members, which may retain a copy. In each group the nearest
    /// come first, and equally near ones are shuffled to spread the load. Relayed files are not hashed again, so only trusted peers count.
    /// </summary>
    public async Task<IEnumerable<V1.ContentHolder>> ChooseHoldersAsync(Pin? pin, CancellationToken cancellationToken)
    {
        // The other peers do not relay to a follower.
        IEnumerable<PeerId> others = options.FollowerMode
            ? []
            : (await consensus.PeersAsync(cancellationToken)).Concat(pin?.Allocations ?? []).Where(consensus.IsTrusted).Shuffle();
        return others.Prepend(calls.LocalPeer).Distinct()
            .NearestFirst(calls, peer => (IsOffline(peer), !IsAllocated(peer)))
            .Take(MaxHolders)
            .Select(peer => new V1.ContentHolder
            {
                Peer = peer.ToByteString(),
                PeerName = metrics.PingOf(peer).PeerName,
                Local = peer == calls.LocalPeer,
                Allocated = IsAllocated(peer),
                Offline = IsOffline(peer),
            });

        bool IsAllocated(PeerId peer) => pin is not null && !pin.IsRemoteFor(peer);

        bool IsOffline(PeerId peer) => peer != calls.LocalPeer && !calls.IsConnected(peer) && !metrics.IsServing(peer);
    }

    public static ServingVerdict Judge(Pin? pin) => pin switch
    {
        null => ServingVerdict.Unknown,
        { Type: PinType.Meta } => ServingVerdict.Sharded,

        // A raw block has no links, so its direct pin is whole.
        { Type: PinType.Data } when pin.MaxDepth != 0 || pin.Cid.Codec == Multicodec.Raw => ServingVerdict.Pinned,
        _ => ServingVerdict.Direct,
    };

    private ServedSite? FindSite(V1.LocateRequest request) =>
        (request.IpnsName.Length > 0 ? names?.FindByIpnsName(request.IpnsName) : null)
        ?? (request.Host.Length > 0 ? names?.FindByHost(request.Host) : null)
        ?? (request.Site.Length > 0 ? names?.FindByName(request.Site) : null);

    /// <summary>Returns the pin of either version of a CID, because subdomains cannot spell version 0. A whole pin is preferred.</summary>
    private Pin? FindPin(Cid cid)
    {
        var pin = consensus.State.Find(cid);
        if (Judge(pin) == ServingVerdict.Pinned || !cid.TryGetOtherVersion(out var otherVersion))
            return pin;
        var other = consensus.State.Find(otherVersion);
        return pin is null || Judge(other) == ServingVerdict.Pinned ? other : pin;
    }
}
