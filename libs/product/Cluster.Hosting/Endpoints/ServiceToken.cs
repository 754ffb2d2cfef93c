using System.Security.Cryptography;
using System.Text;
using Cluster.Hosting.Configuration;

namespace Cluster.Hosting;

/// <summary>
/// Bearer token for calls between services over TCP. Unix sockets need none, because their folder is not accessible to other users.
/// </summary>
public sealed class ServiceToken
{
    /// <summary>The variable with the token, for services that share no configuration folder.</summary>
    public const string Variable = "CLUSTER_SERVICE_TOKEN";

    /// <summary>The warning about a token that <see cref="IsDerived"/>.</summary>
    public const string DerivedWarning = "the service token is derived from the cluster secret, so all peers and followers can compute it: "
        + $"stop the peer and run \"ipfs-cluster-service secure-services\", or set {Variable}";

    private const int MinLength = 32;
    private const int MaxLength = 1024;

    private readonly Lazy<string> value;
    private readonly Lazy<byte[]> header;

    private ServiceToken(Lazy<string> value)
    {
        this.value = value;
        header = new(() => Encoding.ASCII.GetBytes("Bearer " + value.Value));
    }

    /// <summary>The token.</summary>
    public string Value => value.Value;

    /// <summary>Whether the token comes from the cluster secret, because the peer has none of its own.</summary>
    public bool IsDerived { get; private init; }

    /// <summary>Returns the token of the variable, else that of the folder, else one derived from the secret; null without a secret.</summary>
    /// <exception cref="StartupException">The token is invalid, or its file cannot be read.</exception>
    public static ServiceToken? Load(ConfigurationFolder folder, Func<string, string?> environment, ReadOnlySpan<byte> clusterSecret)
    {
        if (environment(Variable) is { } text)
            return Parse(text, Variable);
        var path = folder.ServiceToken;
        if (!ConfigurationFolder.MayExist(path))
            return clusterSecret.IsEmpty ? null : FromSecret(clusterSecret);
        try
        {
            return Parse(File.ReadAllText(path), path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException("reading the service token", ConfigurationFile.Reason(path, error), error);
        }
    }

    /// <summary>Writes a new random token to the folder.</summary>
    public static void WriteRandom(ConfigurationFolder folder) =>
        ConfigurationFolder.WriteSecret(folder.ServiceToken, RandomNumberGenerator.GetHexString(64, lowercase: true) + "\n");

    /// <summary>Derives the token by HKDF with SHA-256.</summary>
    /// <param name="clusterSecret">The 32 bytes of <c>cluster.secret</c>.</param>
    public static ServiceToken FromSecret(ReadOnlySpan<byte> clusterSecret)
    {
        if (clusterSecret.IsEmpty)
            throw new ArgumentException("There is no cluster secret to derive a token from.", nameof(clusterSecret));

        // Deriving loads OpenSSL, which costs each process 0.7 MB. A peer whose services use Unix sockets never needs the token.
        var secret = clusterSecret.ToArray();
        return new ServiceToken(new Lazy<string>(() => Derive(secret))) { IsDerived = true };
    }

    /// <summary>Whether an <c>authorization</c> header contains the token. Runs in constant time.</summary>
    public bool Matches(string? authorization) =>
        authorization is not null && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(authorization), header.Value);

    private static string Derive(byte[] clusterSecret)
    {
        Span<byte> token = stackalloc byte[32];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, clusterSecret, token, [], "ipfscluster.v1 services"u8);
        return Convert.ToHexStringLower(token);
    }

    private static ServiceToken Parse(string text, string source) =>
        text.Trim() is { Length: >= MinLength and <= MaxLength } value && !value.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? new ServiceToken(new Lazy<string>(value))
            : throw new StartupException("reading the service token", $"{source} must hold {MinLength} to {MaxLength} ASCII characters without spaces");
}
