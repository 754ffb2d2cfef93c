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
    private const int MaxPeersInFacts = 5;

    private static readonly TimeSpan NamesTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the error of an add, whose message is a summary followed by the list.</summary>
    public static async Task<AddException> CreateErrorAsync(
        ServiceClients peer,
        string summary,
        string separator,
        IReadOnlyList<(ByteString Peer, DestinationError Error)> failures,
        CancellationToken cancellationToken)
    {
        if (failures.Count == 0)
            return new(summary);
        var names = await ReadNamesAsync(peer, cancellationToken);
        var cause = DestinationError.ChooseCause(failures.Select(static failure => failure.Error));
        var peers = failures.Where(failure => failure.Error.Cause == cause).Take(MaxPeersInFacts)
            .Select(failure => names.GetValueOrDefault(failure.Peer) is var name && IsUsable(name) ? name : $"{failure.Peer.ToPeerId()}");
        return new(summary + separator + Describe(failures, names))
        {
            Cause = cause,
            Facts = new Dictionary<string, string> { ["peers"] = string.Join(',', peers) },
        };
    }

    /// <summary>Returns a peer by its name, or by its ID if it has no name that fits into an error.</summary>
    private static string Name(ByteString peer, string? name) => IsUsable(name) ? $"peer \"{name}\"" : $"peer {peer.ToPeerId()}";

    /// <summary>Returns the list, in which the causes that the sender can do something about come first.</summary>
    public static string Describe(IReadOnlyList<(ByteString Peer, DestinationError Error)> failures, Dictionary<ByteString, string> names)
    {
        var cause = DestinationError.ChooseCause(failures.Select(static failure => failure.Error));
        var entries = new List<string>();
        var length = 0;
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

    private static bool IsUsable(string? name) => name is { Length: > 0 and <= MaxNameLength } && !name.Any(char.IsControl);

    /// <summary>Returns no names if they are not known in time. The peers are then given by their IDs.</summary>
    private static async Task<Dictionary<ByteString, string>> ReadNamesAsync(ServiceClients peer, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(NamesTimeout, peer.Time, cancellationToken);
        try
        {
            return await PingNames.ReadAsync(peer, deadline.Token);
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return [];
        }
    }
}
