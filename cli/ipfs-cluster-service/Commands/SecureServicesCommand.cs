using System.Security.Cryptography;
using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;

namespace Cluster.Service.Commands;

/// <summary><c>secure-services</c>: creates the token and the certificate of a peer's services.</summary>
internal static class SecureServicesCommand
{
    private const string Operation = "securing the services";

    public static Command Create() => new("secure-services", "create the token and the certificate for services on TCP")
    {
        Arguments = "[HOST...]",
        Description = """
            Writes a random token and a certificate to the configuration folder, unless
            they exist, and prints the variables that turn on mutual TLS. The certificate
            is valid for the names of the five services, for loopback and for each HOST.
            Stop the peer first.

            Example:
              export $(ipfs-cluster-service secure-services peer1.example.org)
              CLUSTER_CONSENSUS_ENDPOINT=https://0.0.0.0:9200 ipfs-cluster-service daemon
            """,
        Options = [Option.Boolean("replace the token and the certificate", "renew")],
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext run, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.FirstOrDefault(static host => !IsHost(host)) is { } invalid)
            throw new StartupException(Operation, $"\"{invalid}\" is neither a host name nor an IP address");
        if (!ConfigurationFolder.MayExist(run.Folder.Configuration))
            throw new StartupException(Operation, $"there is no configuration in {run.Folder.Root}: run \"ipfs-cluster-service init\"");

        PeerOwner.Assume(run.Folder, invocation.Error.WriteLine);
        var certificate = new ServiceCertificate(run.Folder);
        try
        {
            Write(run.Folder, certificate, invocation.Arguments, invocation.Boolean("renew"));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new StartupException(Operation, error.Message, error);
        }

        foreach (var (name, value) in certificate.Variables)
            await invocation.Output.PrintAsync($"{name}={value}\n");
        return 0;
    }

    private static bool IsHost(string text) => Uri.CheckHostName(text) != UriHostNameType.Unknown;

    private static void Write(ConfigurationFolder folder, ServiceCertificate certificate, IReadOnlyList<string> hosts, bool renew)
    {
        var needsToken = renew || !File.Exists(folder.ServiceToken);
        var needsCertificate = renew || !certificate.Exists;
        if (!needsCertificate && hosts.FirstOrDefault(host => !certificate.Covers(host)) is { } missing)
            throw new StartupException(Operation, $"the existing certificate is not valid for {missing}: --renew replaces it");

        // In a running peer, a service that restarts would read other credentials than the rest have.
        using var held = needsToken || needsCertificate ? ExecutionLock.Acquire(folder.Root) : null;
        if (needsCertificate)
            certificate.Write(hosts, TimeProvider.System);
        if (needsToken)
            ServiceToken.WriteRandom(folder);
    }
}
