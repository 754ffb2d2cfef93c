namespace Cluster.Ctl.Commands;

/// <summary>Long help texts.</summary>
internal static class HelpTexts
{
    public const string Id = """

        Other peers join through one of the addresses. The IPFS daemon is shown too.

        Example:
          ipfs-cluster-ctl id

        """;

    public const string PeersList = """

        On a terminal, prints a table that also has the peers that are offline. In a
        pipe, prints the addresses of each peer and of its IPFS daemon.

        Example:
          ipfs-cluster-ctl peers ls

        """;

    public const string PeersRemove = """

        With automatic repair on, a live peer is drained first. It then stops itself.
        Fails while the peer holds the last copy of a pin. In CRDT mode, use
        "peers drain" and stop the peer instead.

        Example:
          ipfs-cluster-ctl peers rm peer3

        """;

    public const string Add = """

        Sends files, directories or the content of URLs to the peers that will hold
        them, and prints their CIDs. The last CID is the root, which is pinned. Several
        paths become one directory. A CAR file needs exactly one root. The path - reads
        standard input. On a terminal, the pin is named after the file.

        An upload of 256 MiB or more to another machine goes in pieces. If it breaks
        off, run the same command again within seven days, and it continues.

        Examples:
          ipfs-cluster-ctl add photo.jpg
          ipfs-cluster-ctl add -r --name site --rmin 2 --rmax 3 public/
          ipfs-cluster-ctl add -r --name data --base data data/
          ipfs-cluster-ctl add --format car backup.car
          tar c photos | ipfs-cluster-ctl add --name photos.tar -

        """;

    public const string PinAdd = """

        Records the pin and allocates peers, whose IPFS daemons then fetch the content.
        Success means that the record is on disk; --wait also waits for the copies.
        Pinning a CID again replaces all its options. With --from, a pin that exists
        keeps whatever neither the list nor an option names.

        A list has CIDs, paths or gateway URLs, as lines, CSV or JSON. It can also be
        the output of "ipfs pin ls", "ipfs pin remote ls", "ipfs add", "w3 ls" or
        "--enc json pin ls", or an export of Pinata or NFT.Storage.

        Examples:
          ipfs-cluster-ctl pin add --name report -r 2 --wait bafy...
          ipfs-cluster-ctl pin add --expire-in 72h /ipfs/bafy.../logs
          ipfs pin ls --names -t recursive | ipfs-cluster-ctl pin add --from -

        """;

    public const string PinRemove = """

        Removes the pin, and its holders unpin the content. The blocks stay until a
        garbage collection. "pin restore" brings a removed pin back.

        If users or sites keep the content too, an administrator who has a pin of it
        ends only that one, unless --force is given. One who has none unpins it for
        all, and is told who has lost it. With --owner, or a list from
        "--enc json pin ls --owner", only that user's pins are removed.

        A CID that is a version of a folder and has another name, or is the newest
        version and an older one, needs --force. "folder forget" ends one version.

        Examples:
          ipfs-cluster-ctl pin rm bafy...
          ipfs-cluster-ctl pin rm --owner alice bafy...
          ipfs-cluster-ctl pin rm --from old.csv

        """;

    public const string PinUpdate = """

        The new pin gets the options and peers of the old one, so only the blocks that
        differ are fetched. The old pin stays until you remove it.

        Example:
          ipfs-cluster-ctl pin update QmOld... QmNew...

        """;

    public const string PinList = """

        Shows what should be kept, and where; "status" shows what is. The types for
        --filter are all, pin and, for sharded content, meta-pin, clusterdag-pin and
        shard-pin.

        Examples:
          ipfs-cluster-ctl pin ls
          ipfs-cluster-ctl pin ls --name 'report*' --meta team=web --since 48h --limit 20
          ipfs-cluster-ctl pin ls --removed --since 1h

        """;

    public const string Status = """

        The name of a pin can stand for its CID. Without either, shows all pins, and
        --filter then takes:

          completed  pinned, unpinned, remote, sharded
          running    pinning, unpinning
          waiting    pin_queued, unpin_queued, queued (both)
          failed     pin_error, unpin_error, cluster_error, error (all three),
                     unexpectedly_unpinned

        Examples:
          ipfs-cluster-ctl status bafy...
          ipfs-cluster-ctl status --filter error,queued

        """;

    public const string WhichRemedy = """
        Which of these three commands helps depends on what is wrong:
          recover  a holder has failed to pin, and you have mended the cause
          repair   a holder is down or full, so another peer must take its place
          scrub    all looks fine, and you want to know that no block has rotted
        """;

    public const string WhichRestore = """
        There are two ways to get a pin back:
          pin restore     undoes an unpin, while the peers still have the content
          backup restore  brings the content too, when the peers have lost it
        """;

    public const string Recover = $"""

        Peers retry by themselves; this saves the wait once the cause is mended. With a
        CID, its blocks are also checked and healed.

        {WhichRemedy}

        Examples:
          ipfs-cluster-ctl recover
          ipfs-cluster-ctl recover bafy...

        """;

    public const string Version = """

        Asks the running peer. For the version of this program, use --version.

        Example:
          ipfs-cluster-ctl version

        """;

    public const string HealthGraph = """

        The output is for Graphviz.

        Example:
          ipfs-cluster-ctl health graph | dot -Tsvg > cluster.svg

        """;

    public const string HealthMetrics = """

        Expired values are left out. Without a name, lists the names.

        Example:
          ipfs-cluster-ctl health metrics freespace

        """;

    public const string HealthAlerts = """

        Each line is a metric that expired without a new value. An expired ping means
        that the peer is down or cannot be reached.

        Example:
          ipfs-cluster-ctl health alerts

        """;

    public const string HealthBandwidth = """

        Totals and rates by protocol, without the traffic of the IPFS daemon.

        Example:
          ipfs-cluster-ctl health bandwidth

        """;

    public const string IpfsGc = """

        Frees the space of unpinned content on every peer. This cannot be undone.
        The command exits with 1 if the collection has failed on any peer, or with 2 if you gave --local.

        Example:
          ipfs-cluster-ctl ipfs gc --local

        """;
}
