namespace Cluster.Consensus.RawMessages;

/// <summary>Field numbers of the entries of a map, which protobuf defines.</summary>
internal static class MapEntry
{
    internal const int Key = 1;
    internal const int Value = 2;
}
