using Ipld;

namespace KuboRpc;

/// <summary>Receives the events of a client, for metrics and informers. Implementations must be thread-safe.</summary>
public class KuboObserver
{
    /// <summary>A request goes out.</summary>
    /// <param name="target">Command and query.</param>
    public virtual void Posting(string target) { }

    /// <summary>Called when there was no response.</summary>
    public virtual void PostFailed(KuboException failure) { }

    /// <summary>A response has been read, or abandoned.</summary>
    /// <param name="status">The HTTP status.</param>
    /// <param name="duration">Time since the request.</param>
    /// <param name="sent">Bytes of the request body.</param>
    /// <param name="received">Bytes of the response body.</param>
    public virtual void Completed(int status, TimeSpan duration, long sent, long received) { }

    /// <summary>Called when the IPFS daemon could not connect to an address, such as an origin of a pin.</summary>
    public virtual void SwarmConnectFailed(KuboException failure) { }

    /// <summary>A CID that was not pinned yet is about to be.</summary>
    public virtual void PinStarted() { }

    /// <summary>That pin has ended, well or not.</summary>
    public virtual void PinEnded() { }

    /// <summary>A <c>pin/add</c> went out.</summary>
    public virtual void PinAddSent() { }

    /// <summary>It failed.</summary>
    public virtual void PinAddFailed() { }

    /// <summary>A CID is pinned now that was not before.</summary>
    public virtual void Pinned(KuboPinRequest request, KuboPinOutcome outcome) { }

    /// <summary>A CID was unpinned.</summary>
    public virtual void Unpinned(Cid cid) { }

    /// <summary>Any pin was removed, also the anchor of an upload, so there may be new garbage.</summary>
    public virtual void PinRemoved() { }

    /// <summary>A stream of blocks began.</summary>
    public virtual void BlockStreamOpened() { }

    /// <summary>Called when the IPFS daemon acknowledged a block of the given size.</summary>
    public virtual void BlockWritten(int bytes) { }

    /// <summary>A stream of blocks failed.</summary>
    public virtual void BlockStreamFailed() { }

    /// <summary>A stream of blocks ended, well or not.</summary>
    public virtual void BlockStreamEnded() { }

    /// <summary>A garbage collection ended, well or not.</summary>
    public virtual void RepoGcEnded() { }
}
