using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>Suspends and restores pins. After every step the content is pinned, or protected and in the journal. Thread-safe.</summary>
public sealed class PinSuspender(IBlockRepository repository, IHealingJournal journal) : IDisposable
{
    private const int MaxPins = 256;

    private readonly SemaphoreSlim _lock = new(1);

    /// <summary>The suspended pins.</summary>
    public IReadOnlyList<SuspendedPin> Pins => journal.Pins;

    /// <summary>Returns the entry of a CID; null if its pin is not suspended.</summary>
    public SuspendedPin? Find(Cid cid) => journal.Pins.FirstOrDefault(pin => pin.Cid == cid);

    /// <summary>Protects a CID and further nodes, then removes its pin. Returns false if there is none, or it has to stay.</summary>
    public async Task<bool> TrySuspendAsync(Cid cid, IReadOnlyList<KuboBlock> aliases, CancellationToken cancellationToken)
    {
        await _lock.WaitAsync(cancellationToken);
        try
        {
            var pin = Find(cid);
            if (pin is null)
            {
                if (Pins.Count >= MaxPins || (pin = await repository.FindPinAsync(cid, cancellationToken)) is null)
                    return false;
                journal.Add(pin);
            }

            await repository.ProtectAsync(pin, aliases, cancellationToken);
            await repository.UnpinAsync(pin, cancellationToken);
            return true;
        }
        finally
        {
            _lock.Release();
        }
    }

    /// <summary>Pins a suspended CID again.</summary>
    public Task RestoreAsync(Cid cid, CancellationToken cancellationToken) => EndAsync(cid, restore: true, cancellationToken);

    /// <summary>Ends a suspension without a pin, because the CID is being unpinned.</summary>
    public Task AbandonAsync(Cid cid, CancellationToken cancellationToken) => EndAsync(cid, restore: false, cancellationToken);

    /// <inheritdoc/>
    public void Dispose() => _lock.Dispose();

    private async Task EndAsync(Cid cid, bool restore, CancellationToken cancellationToken)
    {
        await _lock.WaitAsync(cancellationToken);
        try
        {
            if (Find(cid) is not { } pin)
                return;
            if (restore)
                await repository.PinAsync(pin, cancellationToken);
            await repository.UnprotectAsync(pin, cancellationToken);
            journal.Remove(pin);
        }
        finally
        {
            _lock.Release();
        }
    }
}
