using Cluster.CommandLine;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;
using Cluster.Model.Configuration;
using Cluster.Service.Configuration;
using Cluster.Service.Doctor;
using Cluster.Supervision;
using Grpc.Core;

namespace Cluster.Service.Commands;

/// <summary><c>doctor</c>: prints what is wrong with the set-up of a peer, and the cures.</summary>
internal static class DoctorCommand
{
    public static Command Create() => new("doctor", "name what is wrong with this peer's set-up, and the cure")
    {
        Description = """
            Checks ports, the secret, clocks, the connections between the IPFS daemons,
            their storage, automatic repair, background workers and access to the APIs, as
            this machine sees them, and says whether other IPFS nodes can fetch from this
            peer. It changes no setting. The exit code is 1 if there is a problem.

              ipfs-cluster-service --config /var/lib/ipfs-cluster doctor
            """,
        Options = [Option.Boolean("list the known faults of Kubo's versions and their cures instead", "kubo-faults")],
        Arguments = " ",
        MaxArguments = 0,
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext context, CancellationToken cancellationToken)
    {
        if (invocation.Boolean("kubo-faults"))
        {
            await invocation.Output.PrintAsync(VersionDiagnosis.ListFaults());
            return 0;
        }

        if (!ConfigurationFolder.MayExist(context.Folder.Configuration))
        {
            throw new StartupException(
                "checking the peer",
                $"{context.Folder.Root} has no service.json: run \"daemon --init --with-ipfs\", "
                + "or name the peer's directory, for the systemd unit with --config /var/lib/ipfs-cluster");
        }

        var (configuration, _) = await ConfigurationFile.LoadAsync(
            context.Folder.Root, invocation.Channels.Environment, checkTlsFiles: false, static _ => { }, cancellationToken);
        var repository = new KuboRepository(configuration);
        var kubo = repository.Exists ? repository.ReadConfiguration() : null;
        List<Finding> findings;
        string? publicVerdict = null;
        string? blockAccess = null;
        try
        {
            using var peer = await RunningPeer.FindAsync(invocation, context, "checking the peer", cancellationToken);
            var memory = Hosting.Lifetime.MemoryBudget.Measure(configuration.Machine);
            var diagnosis = new PeerDiagnosis(peer.Channels.For(ServiceName.Consensus), peer.Channels.For(ServiceName.Connector), memory);
            findings = await diagnosis.RunAsync(id => id == kubo?.PeerId ? repository : null, cancellationToken);
            blockAccess = diagnosis.BlockAccess;
            (publicVerdict, var notes) = await PublicAccessDiagnosis.RunAsync(peer.Channels.For(ServiceName.Consensus), cancellationToken);
            findings.AddRange(notes);
        }
        catch (StartupException error)
        {
            findings = CheckStopped(configuration, kubo, error.Reason);
        }
        catch (RpcException error)
        {
            findings = CheckStopped(configuration, kubo, $"the peer does not respond ({PeerDiagnosis.GetReason(error)})");
        }

        // A running peer has reported the input of its start, and the file may have been edited since.
        findings.AddRange([.. IgnoredInput.Diagnose(configuration, invocation.Channels.Environment).Except(findings)]);
        foreach (var finding in findings)
        {
            // Names and errors of other peers must not control the terminal.
            var description = string.Concat(finding.Description.Select(static c => char.IsControl(c) ? ' ' : c));
            await invocation.Output.PrintAsync(
                $"{(finding.IsNote ? "note" : "problem")} [{finding.Topic}] {description}\n  cure: {finding.Cure}\n");
        }

        if (blockAccess is not null)
            await invocation.Output.PrintAsync($"{blockAccess}\n");
        if (publicVerdict is not null)
            await invocation.Output.PrintAsync($"Can others fetch? {publicVerdict}\n");
        var problems = findings.Count(static finding => !finding.IsNote);
        await invocation.Output.PrintAsync(problems switch { 0 => "no problems\n", 1 => "1 problem\n", _ => $"{problems} problems\n" });
        return problems == 0 ? 0 : 1;
    }

    private static List<Finding> CheckStopped(ClusterConfiguration configuration, KuboConfiguration? kubo, string reason)
    {
        kubo?.Apply(configuration);
        return
        [
            Findings.Create("peer", reason, "start it and run doctor again, which then checks other peers and the IPFS daemon too"),
            .. new[] { new StoreCheck(configuration, new KuboRepository(configuration).Root).FindFault() }.OfType<Finding>(),
            .. PortProbe.Check(configuration),
            .. kubo is null ? [] : PortProbe.Check(kubo),
            .. Findings.FromConfiguration(configuration, hasKeys: null),
        ];
    }
}
