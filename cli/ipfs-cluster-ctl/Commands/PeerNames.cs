using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Cluster.Model;
using Cluster.RestClient;
using Libp2p;

namespace Cluster.Ctl.Commands;

/// <summary>The names of peers as the contacted peer last heard them, so that a peer that is down can be named too.</summary>
internal sealed class PeerNames(IReadOnlyList<PeerName> peers)
{
    private const string Operation = "finding the peer";

    public static async Task<PeerNames> ReadAsync(CtlContext context, CancellationToken cancellationToken)
    {
        if (await context.CallIfSupportedAsync<ListPeerNamesResponse>(new ListPeerNamesRequest(), cancellationToken) is { } response)
            return new(response.Peers);

        // v1.1.6 names only the peers that respond.
        var named = context.Client.PeersAsync(cancellationToken).Select(peer => new PeerName { Id = $"{peer.Id}", Name = peer.PeerName });
        return new(await named.ToListAsync(cancellationToken));
    }

    /// <summary>Resolves names where v1.1.6 takes only IDs. As there, any text that yields no ID is a local error.</summary>
    /// <exception cref="CommandException">A name is empty, unknown or ambiguous, or the names cannot be read.</exception>
    public static async Task<IReadOnlyList<PeerId>> ResolveArgumentsAsync(
        CtlContext context, IEnumerable<string> texts, CancellationToken cancellationToken)
    {
        try
        {
            return await ResolveEachAsync(context, texts, cancellationToken);
        }
        catch (ClusterApiException error)
        {
            var text = $"a name was given instead of an ID, and the names cannot be read: {PeerErrors.Describe(error)}.";
            throw new CommandException(Operation, $"{text} {PeerErrors.Advise(error)}".TrimEnd());
        }
    }

    /// <summary>Returns the peers for IDs or names. IDs alone need no request.</summary>
    /// <exception cref="CommandException">A name is empty, unknown or ambiguous.</exception>
    public static async Task<IReadOnlyList<PeerId>> ResolveAsync(
        CtlContext context, IEnumerable<string> texts, CancellationToken cancellationToken) =>
        [.. (await ResolveEachAsync(context, texts, cancellationToken)).Distinct()];

    /// <summary>Keeps repeated peers, because v1.1.6 prints the allocations of a pin as they were given.</summary>
    private static async Task<IReadOnlyList<PeerId>> ResolveEachAsync(
        CtlContext context, IEnumerable<string> texts, CancellationToken cancellationToken)
    {
        PeerNames? names = null;
        var resolved = new List<PeerId>();
        foreach (var text in texts)
        {
            if (text.Length == 0)
                throw new CommandException(Operation, "give the name or the ID of a peer");
            if (!GoAddressParser.TryParsePeerId(text, out var peer, out _))
                peer = (names ??= await ReadAsync(context, cancellationToken)).Find(text);
            resolved.Add(peer);
        }

        return resolved;
    }

    /// <summary>Returns the peer for an ID or a name.</summary>
    /// <exception cref="CommandException">The name is empty, unknown or ambiguous.</exception>
    public static async Task<PeerId> ResolveAsync(CtlContext context, string text, CancellationToken cancellationToken) =>
        (await ResolveAsync(context, [text], cancellationToken))[0];

    /// <summary>Returns the name of a peer, or its ID if the name is unknown or ambiguous.</summary>
    public string GetName(string id) =>
        peers.FirstOrDefault(peer => peer.Id == id)?.Name is { Length: > 0 } name && peers.Count(peer => peer.Name == name) == 1
            ? TerminalText.Escape(name)
            : id;

    private PeerId Find(string name)
    {
        var ids = peers.Where(peer => peer.Name == name).Select(peer => peer.Id).ToList();
        if (ids.Count > 1)
            throw new CommandException(Operation, $"{ids.Count} peers are named \"{name}\". Use an ID: {string.Join(", ", ids)}");
        if (ids.Count == 1 && GoAddressParser.TryParsePeerId(ids[0], out var id, out _))
            return id;
        var known = string.Join(", ", peers.Select(peer => GetName(peer.Id)).Order(StringComparer.Ordinal));
        throw new CommandException(Operation, $"\"{name}\" is neither a peer ID nor the name of a peer. Known peers: {known}");
    }
}
