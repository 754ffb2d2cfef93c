using Cluster.Contracts;

namespace Cluster.Hosting.Clients;

/// <summary>
/// The methods that may be sent again when the connection to a service is lost before the response. Any other call may have taken effect
/// by then, so it fails instead. The protos' option <c>idempotency_level</c> is not used, because adding it breaks released contracts
/// and reading it would build the descriptors in every process. Public methods are marked in the <see cref="ApiMethodTable"/>.
/// </summary>
public static class IdempotentMethods
{
    private const string Internal = "ipfscluster.v1.";

    /// <summary>Services that only read, or that bring something into a state that the request names.</summary>
    internal static readonly HashSet<string> Services =
    [
        "grpc.health.v1.Health",
        .. Qualify(Internal, "KeptRootService", "OpenUploadService", "SettlingService"),
        .. Qualify(Internal, "AccessService", "ClusterScrubService", "Connector", "ContentService", "CopyReportService"),
        .. Qualify(Internal, "RoundService", "SpaceService", "SpareService"),
        .. Qualify(Internal, "CopyService", "FiguresService", "FileService", "HealingService", "JournalService", "Monitor"),
        .. Qualify(Internal, "PeerNetwork", "ReleaseService", "ScrubService", "SearchService", "SeriesService", "ServiceInfo"),
        .. Qualify(Internal, "ReaderService", "SetupService", "SigningService", "SizeService", "State", "Tracker", "HolderService"),
        .. Qualify(Internal, "ExposureService", "IpnsService", "RestoreService", "RoutingService", "StoredBlockService"),
        .. Qualify(Internal, "BlockListService", "ClusterBlockService", "DeltaService", "ServingService", "TunnelService"),
    ];

    /// <summary>Methods of the other services. A repeated removal may report that its target is gone, as in HTTP.</summary>
    internal static readonly HashSet<string> Methods =
    [
        .. Qualify(Internal + "Cluster/", "Id", "Version", "Ready", "Peers", "PeerAdd", "PeerRemove", "ConnectGraph", "Alerts"),
        .. Qualify(Internal + "Cluster/", "Pin", "Unpin", "PinPath", "UnpinPath", "Allocation", "Allocations", "BlockAllocate"),
        .. Qualify(Internal + "Cluster/", "Status", "StatusAll", "Recover", "RecoverAll", "StreamRepoGc", "Bandwidth"),

        // The gateway chooses the ID of a new request, so a repetition writes the same one.
        .. Qualify(Internal + "PinningService/", "Add", "Get", "Replace", "Remove", "List"),
        Internal + "CommitService/AwaitCopies",
        .. Qualify(Internal + "GraceService/", "EndGrace", "MeasureGrace"),
    ];

    /// <summary>Returns whether a method, given as <c>/package.Service/Method</c>, may be repeated.</summary>
    public static bool Contains(string path) =>
        path.Split('/') is [.., var service, var method]
        && (ApiMethodTable.Find(service, method)?.IsRepeatable ?? (Services.Contains(service) || Methods.Contains($"{service}/{method}")));

    private static string[] Qualify(string prefix, params string[] names) => Array.ConvertAll(names, name => prefix + name);
}
