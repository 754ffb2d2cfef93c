namespace Libp2p;

/// <summary>Converts the value of a multiaddr protocol between text and bytes.</summary>
internal interface IMultiaddrTranscoder
{
    /// <summary>Parses the text; <paramref name="error"/> describes an invalid value.</summary>
    bool TryParse(string text, out byte[] bytes, out string error);

    /// <summary>Validates received bytes; returns an error message, or an empty text if they are valid.</summary>
    string Validate(ReadOnlySpan<byte> bytes);

    /// <summary>Returns the canonical text of valid bytes.</summary>
    string Format(ReadOnlySpan<byte> bytes);
}
