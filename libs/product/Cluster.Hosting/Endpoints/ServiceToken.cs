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

    /// <summary>The error of a peer that needs a token and has none.</summary>
    public const string MissingError = "this peer has no token for calls over TCP: stop it and run "
        + $"\"ipfs-cluster-service secure-services\", or give all its services the same {Variable}";

    private const int MinLength = 32;
    private const int MaxLength = 1024;

    private readonly byte[] header;

    private ServiceToken(string value)
    {
        Value = value;
        header = Encoding.ASCII.GetBytes("Bearer " + value);
    }

    /// <summary>The token.</summary>
    public string Value { get; }

    /// <summary>Returns the token of the variable, else that of the folder; null if there is neither.</summary>
    /// <exception cref="StartupException">The token is invalid, or its file cannot be read.</exception>
    public static ServiceToken? Load(ConfigurationFolder folder, Func<string, string?> environment)
    {
        if (environment(Variable) is { } text)
            return Parse(text, Variable);
        var path = folder.ServiceToken;
        if (!ConfigurationFolder.MayExist(path))
            return null;
        try
        {
            return Parse(File.ReadAllText(path), path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException("reading the service token", ConfigurationFile.Reason(path, error), error);
        }
    }

    /// <summary>Writes a new random token to the folder, and returns it.</summary>
    /// <exception cref="StartupException">The file cannot be written.</exception>
    public static ServiceToken WriteRandom(ConfigurationFolder folder)
    {
        var token = new ServiceToken(RandomNumberGenerator.GetHexString(64, lowercase: true));
        try
        {
            ConfigurationFolder.WriteSecret(folder.ServiceToken, token.Value + "\n");
            return token;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException("saving the service token", ConfigurationFile.Reason(folder.ServiceToken, error), error);
        }
    }

    /// <summary>Whether an <c>authorization</c> header contains the token. Runs in constant time.</summary>
    public bool Matches(string? authorization) =>
        authorization is not null && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(authorization), header);

    private static ServiceToken Parse(string text, string source) =>
        text.Trim() is { Length: >= MinLength and <= MaxLength } value && !value.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? new ServiceToken(value)
            : throw new StartupException("reading the service token", $"{source} must hold {MinLength} to {MaxLength} ASCII characters without spaces");
}
