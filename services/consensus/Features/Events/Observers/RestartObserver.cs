using Cluster.Contracts;
using Cluster.Hosting.Clocks;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Storage;
using Google.Protobuf.WellKnownTypes;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Consensus.Events;

/// <summary>Records the outage of the local peer when it starts again. The record of the clock tells when it last ran.</summary>
internal sealed class RestartObserver(PinStore state, LocalPeer local, ClockGuard clock, IHostApplicationLifetime lifetime) : IWorker
{
    public string Name => "restart-events";

    public Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (clock.LastRunTime is { } lastSeen)
        {
            using var batch = new WriteBatch();
            var message = new Event { Type = EventTypes.PeerRestarted, Peer = local.Id.ToString(), PeerName = local.Name };
            message.LastSeenTime = lastSeen.ToTimestamp();
            state.Journal.Append(batch, message.ToEntry());
        }

        // Otherwise the record is saved only every few minutes.
        lifetime.ApplicationStopping.Register(clock.Flush);
        return Task.FromResult(Pace.Done);
    }
}
