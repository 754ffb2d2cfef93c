using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Cluster.RestClient;

/// <summary>Starts TLS on a connection, and verifies the server with the authorities of the system and of the user.</summary>
internal static class TlsHandshake
{
    /// <summary>Returns the encrypted stream. After a failure, the caller must close the connection.</summary>
    /// <exception cref="ConnectException">The handshake has failed.</exception>
    public static async Task<Stream> RunAsync(Stream connection, string host, EndpointOptions options, CancellationToken cancellationToken)
    {
        var recorded = new PrefixCapturingStream(connection);
        var encrypted = new SslStream(recorded);
        string? problem = null;
        var settings = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                options.SkipCertificateCheck || (problem = FindProblem(certificate, chain, errors, host, options)) is null,
        };
        try
        {
            await encrypted.AuthenticateAsClientAsync(settings, cancellationToken);
            return encrypted;
        }
        catch (Exception error) when (error is AuthenticationException or IOException)
        {
            await encrypted.DisposeAsync();
            var (text, failure) = recorded.Start == "HTTP/"
                ? ("http: server gave HTTP response to HTTPS client", RequestFailure.NoTls)
                : ("tls: failed to verify certificate: " + (problem ?? error.Message), RequestFailure.BadCertificate);
            throw new ConnectException(text, error) { Failure = failure };
        }
    }

    private static string? FindProblem(
        X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, string host, EndpointOptions options)
    {
        if (errors == SslPolicyErrors.None)
            return null;
        if (certificate is not X509Certificate2 leaf || chain is null)
            return "the server has sent none";
        if (errors != SslPolicyErrors.RemoteCertificateChainErrors)
            return $"it is not valid for {host}";

        // The policy keeps the intermediate certificates of the handshake, and the requirement that the certificate is one for servers.
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(options.Authorities);
        if (options.Authorities.Count > 0 && chain.Build(leaf))
            return null;
        var status = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, static (all, one) => all | one.Status);
        return status.HasFlag(X509ChainStatusFlags.NotTimeValid) ? "it has expired or is not valid yet"
            : (status & (X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain)) != 0 ? "its authority is not trusted"
            : $"its chain is invalid ({status})";
    }

    /// <summary>Records the first received bytes, to detect a server without TLS.</summary>
    private sealed class PrefixCapturingStream(Stream inner) : ObservingStream(inner)
    {
        private readonly byte[] _start = new byte[5];
        private int _length;

        public string Start => Encoding.ASCII.GetString(_start, 0, _length);

        protected override void OnRead(ReadOnlySpan<byte> data)
        {
            var count = Math.Min(data.Length, _start.Length - _length);
            data[..count].CopyTo(_start.AsSpan(_length));
            _length += count;
        }
    }
}
