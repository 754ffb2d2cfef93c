using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Hosting.PublicApi;

/// <summary>The limits of the public API that both the gateway and consensus apply.</summary>
public static class ApiLimits
{
    /// <summary>The most items in a batch of writes.</summary>
    public const int MaxBatchSize = 1000;

    /// <summary>The most CIDs in a request for statuses.</summary>
    public const int MaxStatuses = 200;

    /// <summary>The most users that the result of an unpin names. The results of a full batch must fit into one message.</summary>
    public const int MaxLosingOwners = 50;

    /// <summary>Returns the duration of a time limit.</summary>
    public static TimeSpan ToTimeSpan(this ApiTimeout timeout) => timeout switch
    {
        ApiTimeout.Count => TimeSpan.FromMinutes(30),
        ApiTimeout.List => TimeSpan.FromHours(6),
        ApiTimeout.Removal => TimeSpan.FromDays(14),
        ApiTimeout.Watched => Timeout.InfiniteTimeSpan,
        _ => TimeSpan.FromSeconds(60),
    };

    /// <summary>Rejects a request with too many items.</summary>
    public static void ThrowIfTooMany(int count, string field, int max = MaxBatchSize)
    {
        if (count > max)
            throw ApiStatus.InvalidArgument(field, $"a request has at most {max} items, this one {count}");
    }

    /// <summary>Rejects a wait that cannot succeed, before anything is written.</summary>
    public static void ValidateWait(PinWait? wait, V1.PinOptions? options = null)
    {
        if (wait?.Copies < 0)
            throw ApiStatus.InvalidArgument("wait.copies", "it cannot be negative");
        if (wait?.Timeout is { Seconds: < 0 or > TimeSpan.SecondsPerDay } or { Nanos: < 0 or > 999_999_999 })
            throw ApiStatus.InvalidArgument("wait.timeout", "expected 0 to 24 hours");
        if (options?.ReplicationFactorMax > 0 && wait?.Copies > options.ReplicationFactorMax)
            throw ApiStatus.InvalidArgument("wait.copies", "it is more than max_copies");
    }

    /// <summary>Returns the message of a folder's version, which every peer stores.</summary>
    /// <exception cref="Grpc.Core.RpcException">It is too long, or is not one line.</exception>
    public static string CheckFolderMessage(string message) => message.Length <= 1000 && !message.Any(char.IsControl)
        ? message
        : throw ApiStatus.InvalidArgument("message", "expected one line of at most 1000 characters");
}
