using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Hosting.Clocks;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;
using Cluster.Model.Configuration;
using Cluster.Storage;

namespace Cluster.Tracker.HostedServices;

/// <summary>Puts the tracker together from what its process was told.</summary>
public static class TrackerFactory
{
    /// <summary>Opens the index in the folder for data.</summary>
    /// <exception cref="StartupException">The index or the identity cannot be read.</exception>
    public static async Task<TrackerComponents> OpenAsync(ServiceContext context, TimeProvider time, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(context);
        var configuration = context.Configuration;
        var clock = new ClockGuard(time, new ClockFile(context.Folder, context.Logger("pintracker")).Read());
        var file = new StoreRecordFile(context.Folder);
        var stores = file.Read();
        var network = IpfsNetworkProbe.Create(context, time);
        var settings = CreateOptions(configuration) with
        {
            IsNetworkPrivate = () => network.Peek() == IpfsReach.Private,
            ClockMayBeAhead = () => clock.MayBeAhead,
            StoreMarks = stores.GetRepositoryMarks(),
            BlockMarks = stores.GetBlockMarks(),
            StoreCounters = StoreCounterFiles.Find(file, stores),
            WereCollectionsWithheld = EarlierCollections.WereWithheld(
                stores,
                EarlierCollections.HasDefault(configuration, context.Options.Variable(EarlierCollections.Variable)),
                withIpfs: !string.IsNullOrEmpty(context.Options.Variable(ServiceOptions.IpfsNetworkVariable))),
        };
        if (context.Options.Variable(ServiceOptions.RepoGcClosedVariable) == "1")
            settings = settings with { GcInterval = TimeSpan.Zero };
        var consensus = context.Channels.For(ServiceName.Consensus);
        var id = await IdentityLoader.LoadPeerIdAsync(context, time, cancellation);
        var peer = new LocalPeer(id.ToBytes(), configuration.Cluster.PeerName);
        if (Volunteers.ParseBudget(context.Options.Variable(Volunteers.BudgetVariable)) is { } budget)
            settings = settings with { Share = new(budget, Path.Combine(context.Folder, Volunteers.ShareFileName), id.ToByteString()) };
        try
        {
            return new TrackerComponents(
                DatabaseFolder.Get(context.Folder, configuration, DatabaseFolder.TrackerName), settings, peer, consensus,
                context.Channels.For(ServiceName.Connector), time, context.Logger("pintracker"),
                context.Logger("optracker"));
        }
        catch (StorageException e)
        {
            throw new StartupException("opening the tracker's index", e.Message, e);
        }
    }

    /// <summary>Returns the options that follow from the settings alone.</summary>
    public static TrackerOptions CreateOptions(ClusterConfiguration configuration) => new()
    {
        ConcurrentPins = configuration.Stateless.ConcurrentPins,
        MaxPinQueueSize = configuration.Stateless.MaxPinQueueSize,
        PriorityPinMaxAge = configuration.Stateless.PriorityPinMaxAge.ToTimeSpan(),
        PriorityPinMaxRetries = configuration.Stateless.PriorityPinMaxRetries,
        PinRecoverInterval = configuration.Cluster.PinRecoverInterval.ToTimeSpan(),
        IsFollower = configuration.Cluster.FollowerMode,
        Replicas = configuration.Replicas with
        {
            // Followers may request confirmations only where they are the peers that store the content.
            CopyBeforeRelease = configuration.Replicas.CopyBeforeRelease
                && (!configuration.Cluster.FollowerMode || configuration.Cluster.PinOnlyOnUntrustedPeers),
        },
    };
}
