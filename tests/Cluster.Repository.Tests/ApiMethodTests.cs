using System.Text.Json;

namespace Cluster.Repository.Tests;

public sealed class ApiMethodTests
{
    private static readonly string[] ImplementedInGateway =
    [
        // These carry content, manage a stream or need the HTTP request. Only such methods may be added here.
        .. In("BackupService", "ReadBlocks", "RestoreContent"),
        .. In("ContentService", "Add", "ReadContent", "ListDirectory", "GetContentInfo", "CreateContentLink", "ListKnownBlocks"),
        .. In("ContentService", "SearchFiles", "ReadNodes"),
        .. In("EventService", "WatchEvents"),
        .. In("UploadService", "CreateUploadUrl", "CreateResumableUpload", "GetResumableUpload"),

        // They read or make blocks. Consensus decides on the versions and the unpins, and the simulated cluster runs changes and merges.
        .. In("FolderService", "ChangeFolder", "CreateFolder", "DiffFolder", "MergeFolder", "PlanFolderUpload", "PurgeFolderPaths"),
        .. In("FolderService", "ListPathVersions"),

        // It only waits, which must outlast a restart of consensus.
        .. In("PinService", "BatchWaitPins"),

        // It reports on a stream of content that the gateway is sending.
        .. In("UploadService", "GetUploadProgress"),
    ];

    /// <summary>The simulated cluster does not run the gateway, so it tests only what the features of consensus decide.</summary>
    [Fact]
    public void Every_public_method_is_relayed_to_a_feature_unless_it_is_a_listed_exception()
    {
        using var table = JsonDocument.Parse(RepositoryFiles.Read("protos/ipfscluster/api/v1/methods.json"));
        var notRelayed = table.RootElement.EnumerateObject()
            .Where(static line => !line.Value.TryGetProperty("relay", out var relay) || !relay.GetBoolean())
            .Select(static line => line.Name);

        Assert.Equal(ImplementedInGateway.Order(StringComparer.Ordinal), notRelayed.Order(StringComparer.Ordinal));
    }

    private static string[] In(string service, params string[] methods) => Array.ConvertAll(methods, method => $"{service}/{method}");
}
