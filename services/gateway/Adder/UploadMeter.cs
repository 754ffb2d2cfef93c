using System.Collections.Concurrent;
using Cluster.Contracts;
using Grpc.Core;

namespace Cluster.Gateway.Adder;

/// <summary>Counts an upload of a user with the role <c>pin</c>, and stops it when it cannot fit the quota. Not thread-safe.</summary>
/// <param name="user">The user.</param>
/// <param name="remainingBytes">The most bytes that the upload may have. Consensus decides on the rest when it knows the CID.</param>
/// <param name="running">The bytes of all uploads that are not committed yet, by user.</param>
internal sealed class UploadMeter(string user, long remainingBytes, ConcurrentDictionary<string, long> running)
{
    private readonly Dictionary<int, long> _sizes = [];
    private long _reserved;

    /// <summary>The error of a limit that the user has reached already; null if there is none.</summary>
    public Contracts.V1.ItemError? FullQuota { get; init; }

    /// <summary>Whether the user has a quota of bytes.</summary>
    public bool IsLimited => remainingBytes < long.MaxValue;

    /// <summary>Counts a block of the root with this number.</summary>
    /// <exception cref="RpcException">The running uploads of the user have passed its quota.</exception>
    public void Add(int root, int bytes)
    {
        _sizes[root] = GetSize(root) + bytes;
        if (Reserve(bytes) > remainingBytes)
        {
            var text = $"{Denials.QuotaExceeded}the upload does not fit into the {SizeText.Format(remainingBytes)} "
                + $"that {user} may store: upload less, remove pins or old versions of sites ('sites drop'), "
                + "or ask an administrator for more";
            throw FullQuota?.ToException() ?? new Status(StatusCode.PermissionDenied, text).ToException(ErrorCause.QuotaExceeded)
                .WithFacts(Quotas.CreateFacts(user, Quotas.Bytes, remainingBytes));
        }
    }

    public long GetSize(int root) => _sizes.GetValueOrDefault(root);

    /// <summary>Stops counting the upload against others: it has failed, or consensus counts it from now on.</summary>
    public void Release()
    {
        Reserve(-_reserved);
        running.TryRemove(KeyValuePair.Create(user, 0L));
    }

    private long Reserve(long bytes)
    {
        _reserved += bytes;
        return running.AddOrUpdate(user, static (_, more) => more, static (_, sum, more) => sum + more, bytes);
    }
}
