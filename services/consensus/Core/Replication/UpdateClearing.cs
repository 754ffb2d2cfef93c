namespace Cluster.Consensus.Replication;

/// <summary>The announcement of a peer that lets an automatic write clear <c>pin_update</c>. Release 2.5 writes that field back.</summary>
public static class UpdateClearing
{
    public const string Protocol = "/cluster-micro/operations/clear-update";
}
