namespace Cluster.Model.Configuration;

/// <summary>All components of <c>service.json</c>, the section <c>cluster</c> included.</summary>
internal static class ComponentList
{
    public static IReadOnlyList<Schema> Schemas { get; } =
    [
        Of<ClusterSection>(), Of<CrdtSection>(), Of<RaftSection>(), Of<RestApiSection>(), Of<PinSvcApiSection>(), Of<IpfsProxySection>(),
        Of<IpfsHttpSection>(), Of<StatelessSection>(), Of<PubsubMonSection>(), Of<BalancedSection>(), Of<DiskSection>(), Of<PinQueueSection>(),
        Of<TagsSection>(), Of<MetricsSection>(), Of<TracingSection>(), Of<PebbleSection>(), Of<BadgerSection>(), Of<Badger3Section>(),
        Of<LevelDbSection>(), Of<ReplicasSection>(), Of<KuboSection>(), Of<MachineSection>(), Of<ContentApiSection>(),
    ];

    /// <summary>Returns the values of all components, in the order of <see cref="Schemas"/>.</summary>
    public static IEnumerable<(Schema Schema, RawSettings Values)> GetValues(ClusterConfiguration configuration)
    {
        yield return Of(configuration.Cluster);
        yield return Of(configuration.Crdt);
        yield return Of(configuration.Raft);
        yield return Of(configuration.RestApi);
        yield return Of(configuration.PinSvcApi);
        yield return Of(configuration.IpfsProxy);
        yield return Of(configuration.IpfsHttp);
        yield return Of(configuration.Stateless);
        yield return Of(configuration.PubsubMon);
        yield return Of(configuration.Balanced);
        yield return Of(configuration.Disk);
        yield return Of(configuration.PinQueue);
        yield return Of(configuration.Tags);
        yield return Of(configuration.Metrics);
        yield return Of(configuration.Tracing);
        yield return Of(configuration.Pebble);
        yield return Of(configuration.Badger);
        yield return Of(configuration.Badger3);
        yield return Of(configuration.LevelDb);
        yield return Of(configuration.Replicas);
        yield return Of(configuration.Kubo);
        yield return Of(configuration.Machine);
        yield return Of(configuration.ContentApi);
    }

    private static Schema Of<T>()
        where T : ISection<T> => T.Schema;

    private static (Schema Schema, RawSettings Values) Of<T>(T section)
        where T : ISection<T> => (T.Schema, section.ToRaw());
}
