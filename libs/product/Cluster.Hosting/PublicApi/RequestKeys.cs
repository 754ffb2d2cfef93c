using System.Buffers.Text;
using System.Security.Cryptography;
using Google.Protobuf;

namespace Cluster.Hosting.PublicApi;

/// <summary>Derives the keys by which the repetition of a call is recognized.</summary>
public static class RequestKeys
{
    private const int KeyBytes = 12;

    /// <summary>
    /// Returns the key of a request; empty if it has no ID. The key covers all fields, so a client that uses an ID twice is never told
    /// that its second change was made when only the first one was.
    /// </summary>
    public static string Create(string requestId, IMessage request) => string.IsNullOrEmpty(requestId)
        ? string.Empty
        : Base64Url.EncodeToString(SHA256.HashData(request.ToByteArray()).AsSpan(0, KeyBytes));
}
