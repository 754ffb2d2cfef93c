using Google.Protobuf;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>A pin that an upload has made, as the connector's journal records it until the tracker has taken over.</summary>
internal sealed class UploadEntry(Content root, SimBlock[] blocks, ByteString uploadId, DateTimeOffset since)
{
    public Content Root => root;

    /// <summary>The blocks that were received.</summary>
    public SimBlock[] Blocks => blocks;

    public ByteString UploadId => uploadId;

    public DateTimeOffset Since => since;

    /// <summary>Whether the blocks are kept by an anchor, and not by a pin of the root.</summary>
    public bool IsAnchor { get; set; }

    /// <summary>Whether the add has failed, or the root was unpinned.</summary>
    public bool IsAbandoned { get; set; }
}
