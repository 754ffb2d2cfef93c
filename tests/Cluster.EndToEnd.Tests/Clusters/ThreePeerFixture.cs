namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>Three peers with their IPFS daemons, shared by the tests of the collection, which run sequentially.</summary>
public sealed class ThreePeerFixture : SharedCluster
{
    public ClusterMember First => Cluster.Members[0];

    public ClusterMember Second => Cluster.Members[1];

    public ClusterMember Third => Cluster.Members[2];

    protected override ClusterBuilder Builder => ClusterBuilder.Peers(3);
}

[CollectionDefinition(Name)]
public sealed class ThreePeersCollection : ICollectionFixture<ThreePeerFixture>
{
    public const string Name = "three peers";
}
