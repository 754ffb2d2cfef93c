using Cluster.Contracts;
using Cluster.Gateway.Clients;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.Adder;

/// <summary>Names the peers on which an add has failed, each with its reason.</summary>
internal static class FailureList
{
    // The text travels in an HTTP trailer, which clients and proxies limit to a few kilobytes.
    private const int MaxLength = 3000;
    private const int MaxNameLength = 100;

    private static readonly TimeSpan NamesTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the list as one line. A peer whose name is not known in time is given by its ID.</summary>
    public static async Task<string> DescribeAsync(
        ServiceClients peer, IReadOnlyList<(ByteString Peer, DestinationError Error)> failures, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(NamesTimeout, peer.Time, cancellationToken);
        try
        {
            return Describe(failures, await PingNames.ReadAsync(peer, deadline.Token));
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return Describe(failures, []);
        }
    }

    /// <summary>Returns a peer by its name, or by its ID if it has no name that fits into an error.</summary>
    public static string Name(ByteString peer, string? name) =>
        name is { Length: > 0 and <= MaxNameLength } && !name.Any(char.IsControl) ? $"peer \"{name}\"" : $"peer {peer.ToPeerId()}";

    /// <summary>Returns the list, in which the causes that the sender can do something about come first.</summary>
    public static string Describe(IReadOnlyList<(ByteString Peer, DestinationError Error)> failures, Dictionary<ByteString, string> names)
    {
        var cause = DestinationError.ChooseCause(failures.Select(static failure => failure.Error));
        var (entries, length) = (new List<string>(), 0);
        foreach (var (peer, error) in failures.OrderBy(failure => failure.Error.Cause != cause))
        {
            if (length >= MaxLength)
                break;
            var name = Name(peer, names.GetValueOrDefault(peer));
            var entry = error.Cause switch
            {
                // A full peer names itself.
                ErrorCause.PeerFull => error.Reason,
                ErrorCause.DiskFull => $"{name}: the disk of the IPFS daemon is full: {error.Reason}",
                _ => $"{name}: {error.Reason}",
            };
            entries.Add(string.Concat(entry.Trim().Take(MaxLength).Select(static each => char.IsControl(each) ? ' ' : each)));
            length += entries[^1].Length;
        }

        return string.Join("; ", entries) + (failures.Count > entries.Count ? $"; and {failures.Count - entries.Count} more" : "");
    }
}
