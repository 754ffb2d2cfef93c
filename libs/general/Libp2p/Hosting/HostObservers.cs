using System.Collections.Immutable;

namespace Libp2p.Hosting;

/// <summary>The observers of a host. An exception in one does not affect the others.</summary>
internal sealed class HostObservers(HostLog log)
{
    private ImmutableArray<IHostObserver> _observers = [];

    public IDisposable Add(IHostObserver observer)
    {
        ImmutableInterlocked.Update(ref _observers, static (list, item) => list.Add(item), observer);
        return new Subscription(this, observer);
    }

    public void Notify(Action<IHostObserver> what)
    {
        foreach (var observer in _observers)
        {
            try
            {
                what(observer);
            }
            catch (Exception e)
            {
                log.ObserverFailed(e);
            }
        }
    }

    private sealed class Subscription(HostObservers owner, IHostObserver observer) : IDisposable
    {
        public void Dispose() => ImmutableInterlocked.Update(ref owner._observers, static (list, item) => list.Remove(item), observer);
    }
}
