namespace Libp2p.Negotiation;

/// <summary>Agreement on a protocol by multistream-select 1.0.0. Deadlines are the caller's, through the token.</summary>
internal static class Multistream
{
    // A peer that proposes more than this is not negotiating.
    private const int MaxProposals = 256;

    private static readonly byte[] Header = MultistreamMessage.Encode(ProtocolIds.Multistream);
    private static readonly byte[] NotAvailableMessage = MultistreamMessage.Encode(ProtocolIds.NotAvailable);

    /// <summary>Proposes protocols in order and returns the first that the remote peer accepts.</summary>
    public static async ValueTask<string> SelectAsync(MultistreamChannel channel, IReadOnlyList<string> protocols, CancellationToken cancellationToken)
    {
        if (protocols.Count == 0) throw new ArgumentException("No protocol is proposed.", nameof(protocols));
        for (int i = 0; i < protocols.Count; i++)
        {
            string proposal = protocols[i];
            await channel.WriteAsync(
                i == 0 ? MultistreamMessage.Encode(ProtocolIds.Multistream, proposal) : MultistreamMessage.Encode(proposal), cancellationToken);
            if (i == 0) await ExpectHeaderAsync(channel, cancellationToken);
            if (await IsAcceptedAsync(channel, proposal, cancellationToken)) return proposal;
        }
        throw new ProtocolNotSupportedException(protocols);
    }

    /// <summary>Reads the response to a header that was sent earlier.</summary>
    public static ValueTask ConfirmHeaderAsync(MultistreamChannel channel, CancellationToken cancellationToken) => ExpectHeaderAsync(channel, cancellationToken);

    /// <summary>Reads the response to a proposal that was sent earlier, after the one to the header.</summary>
    public static async ValueTask ConfirmAsync(MultistreamChannel channel, string proposal, CancellationToken cancellationToken)
    {
        if (!await IsAcceptedAsync(channel, proposal, cancellationToken)) throw new ProtocolNotSupportedException([proposal]);
    }

    /// <summary>Handles proposals until one is supported, and returns it.</summary>
    public static async ValueTask<string> HandleAsync(MultistreamChannel channel, Func<string, bool> supports, CancellationToken cancellationToken)
    {
        await channel.WriteAsync(Header, cancellationToken);
        string header = await channel.ReadAsync(cancellationToken);
        if (header != ProtocolIds.Multistream)
            throw new NegotiationException($"The peer does not begin with {ProtocolIds.Multistream}, but with \"{Printable(header)}\".");
        for (int i = 0; i < MaxProposals; i++)
        {
            string proposal = await channel.ReadAsync(cancellationToken);
            if (supports(proposal))
            {
                await channel.WriteAsync(MultistreamMessage.Encode(proposal), cancellationToken);
                return proposal;
            }
            await channel.WriteAsync(NotAvailableMessage, cancellationToken);
        }
        throw new NegotiationException($"The peer made {MaxProposals} proposals, none of them supported.");
    }

    private static async ValueTask ExpectHeaderAsync(MultistreamChannel channel, CancellationToken cancellationToken)
    {
        string header = await channel.ReadAsync(cancellationToken);
        if (header != ProtocolIds.Multistream)
            throw new NegotiationException($"The peer answers with \"{Printable(header)}\" instead of {ProtocolIds.Multistream}.");
    }

    private static async ValueTask<bool> IsAcceptedAsync(MultistreamChannel channel, string proposal, CancellationToken cancellationToken)
    {
        string answer = await channel.ReadAsync(cancellationToken);
        if (answer == proposal) return true;
        if (answer == ProtocolIds.NotAvailable) return false;
        throw new NegotiationException($"Unexpected response \"{Printable(answer)}\" to {proposal}.");
    }

    private static string Printable(string text) =>
        string.Concat(text.Take(80).Select(c => char.IsAsciiLetterOrDigit(c) || char.IsPunctuation(c) || c == ' ' ? c : '?'));
}
