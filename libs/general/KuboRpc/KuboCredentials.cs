using System.Net.Http.Headers;
using System.Text;

namespace KuboRpc;

/// <summary>Credentials for an IPFS daemon that requires them (<c>API.Authorizations</c> in Kubo's configuration).</summary>
public sealed class KuboCredentials
{
    private KuboCredentials(AuthenticationHeaderValue header) => Header = header;

    internal AuthenticationHeaderValue Header { get; }

    /// <summary>
    /// Parses a secret as Kubo does (<c>AuthSecret</c>, <c>ipfs --api-auth</c>): <c>bearer:TOKEN</c>, <c>basic:USER:PASSWORD</c>, <c>basic:BASE64</c>, or a
    /// token alone.
    /// </summary>
    /// <returns>The credentials, or null for an empty text.</returns>
    /// <exception cref="FormatException">The text is none of these.</exception>
    public static KuboCredentials? Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text.Length == 0)
            return null;
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        var value = text[(colon + 1)..];
        // The text is a secret, so the message does not repeat it.
        if (value.Length == 0 || value.Any(char.IsControl))
            throw new FormatException("the credentials are invalid: expected bearer:<token> or basic:<user>:<password>");
        return (colon < 0 ? "bearer" : text[..colon]) switch
        {
            "bearer" => new KuboCredentials(new AuthenticationHeaderValue("Bearer", value)),
            "basic" when value.Contains(':', StringComparison.Ordinal) =>
                new KuboCredentials(new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(value)))),
            "basic" => new KuboCredentials(new AuthenticationHeaderValue("Basic", value)),
            _ => throw new FormatException("the type of the credentials is unknown: expected bearer:<token> or basic:<user>:<password>"),
        };
    }
}
