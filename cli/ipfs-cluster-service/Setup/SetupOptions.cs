using Cluster.CommandLine;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model;
using Cluster.Model.Configuration;
using Cluster.Supervision;

namespace Cluster.Service.Setup;

/// <summary>The options of <c>daemon</c> that set a peer up. Network and consensus are empty if nothing chooses them.</summary>
internal sealed record SetupOptions(bool Init, bool WithIpfs, string Network, string Consensus, Invite? Invite)
{
    public const string InviteVariable = "CLUSTER_INVITE";

    private const string Operation = "reading the options";

    /// <summary>The value of <c>--ipfs-network</c>, without what an invite says.</summary>
    public string GivenNetwork { get; init; } = "";

    public static IReadOnlyList<Option> Flags =>
    [
        Option.Boolean("create what is missing; a new configuration has automatic repair on", "init"),
        Option.Boolean("run Kubo as this peer's IPFS daemon", "with-ipfs"),
        Option.Text("`NETWORK` of a new Kubo: private (default; members only), public or local (loopback)", "ipfs-network"),
        Option.Text("with --init: join the cluster of this `INVITE`", "invite") with { Environment = InviteVariable },
        Option.Text("with --init: read the invite from `FILE`", "invite-file") with { Environment = InviteVariable + "_FILE" },
    ];

    /// <exception cref="StartupException">The options contradict each other, or the invite is invalid.</exception>
    public KuboSetupOptions Kubo => new(Init, Network, Invite is { SwarmKey.IsEmpty: false } ? Invite.SwarmKey.ToByteArray() : null);

    public static async Task<SetupOptions> ParseAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        var withIpfs = invocation.Boolean("with-ipfs");
        var network = invocation.Text("ipfs-network");
        if (network.Length > 0 && !IpfsNetworks.Contains(network))
            throw new StartupException(Operation, "--ipfs-network is public, private or local");
        if (network.Length > 0 && !withIpfs)
            throw new StartupException(Operation, "--ipfs-network needs --with-ipfs");
        var invite = await ReadInviteAsync(invocation.Text("invite"), invocation.Text("invite-file"), cancellationToken);
        if (invite is not null && !invocation.Boolean("init"))
            throw new StartupException(Operation, "an invite needs --init");
        return new(
            invocation.Boolean("init"),
            withIpfs,
            Choose("ipfs-network", network, invite?.IpfsNetwork),
            Choose("consensus", invocation.Text("consensus"), invite?.Consensus),
            invite)
        {
            GivenNetwork = network,
        };
    }

    private static string Choose(string flag, string given, string? invited) =>
        string.IsNullOrEmpty(invited) ? given
        : given.Length == 0 || given == invited ? invited
        : throw new StartupException(Operation, $"the invite says {invited}: leave --{flag} out");

    private static async Task<Invite?> ReadInviteAsync(string text, string path, CancellationToken cancellationToken)
    {
        if (text.Length > 0 && path.Length > 0)
            throw new StartupException(Operation, "give the invite as text or as a file, not both");
        try
        {
            if (path.Length == 0)
                return text.Length == 0 ? null : InviteCodec.Decode(text);
            await using var file = File.OpenRead(path);
            var bytes = new byte[InviteCodec.MaxLength + 1];
            var length = await file.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellationToken);
            return length < bytes.Length
                ? InviteCodec.Decode(TextFileDecoder.Decode(bytes.AsSpan(0, length)))
                : throw new FormatException($"{path} is longer than 64 KiB, which no invite is");
        }
        catch (Exception error) when (error is FormatException or IOException or UnauthorizedAccessException)
        {
            var reason = error is FormatException ? error.Message : ConfigurationFile.Reason(path, error);
            throw new StartupException("reading the invite", reason, error);
        }
    }
}
