using System.Net.Security;
using System.Security.Authentication;
using System.Text;
using Cluster.Outgoing;
using Ipld;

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
        var trust = new ServerTrust(options.Authorities);
        string? problem = null;
        var settings = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                options.SkipCertificateCheck || (problem = trust.FindProblem(host, certificate, chain, errors)) is null,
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
