using Cluster.Contracts.Api.V1;
using Cluster.Model;
using Libp2p;

namespace Cluster.Ctl.Commands;

/// <summary>The names of peers as the contacted peer last heard them, so that a peer that is down can be named too.</summary>
internal sealed class PeerNames(IReadOnlyList<PeerName> peers)
{
    private const string Operation = "finding the peer";

    public static async Task<PeerNames> ReadAsync(CtlContext context, CancellationToken cancellationToken) =>
        new((await context.Client.CallAsync<ListPeerNamesResponse>(new ListPeerNamesRequest(), cancellationToken)).Peers);

    /// <summary>Returns the peers for IDs or names. IDs alone need no request.</summary>
    /// <exception cref="CommandException">A name is empty, unknown or ambiguous.</exception>
    public static async Task<IReadOnlyList<PeerId>> ResolveAsync(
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

        return [.. resolved.Distinct()];
    }

    /// <summary>Returns the peer for an ID or a name.</summary>
    /// <exception cref="CommandException">The name is empty, unknown or ambiguous.</exception>
    public static async Task<PeerId> ResolveAsync(CtlContext context, string text, CancellationToken cancellationToken) =>
        (await ResolveAsync(context, [text], cancellationToken))[0];

    /// <summary>Returns the name of a peer, or its ID if the name is unknown or ambiguous.</summary>
    public string GetName(string id) =>
        peers.FirstOrDefault(peer => peer.Id == id)?.Name is { Length: > 0 } name && peers.Count(peer => peer.Name == name) == 1
            ? Output.TerminalText.Escape(name)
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
