using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Service.Doctor;
using Grpc.Core;

namespace Cluster.Service.Commands;

/// <summary><c>confirm-clock</c>: ends the doubt of the running peer about its clock.</summary>
internal static class ConfirmClockCommand
{
    private const string Operation = "confirming the clock";

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    public static Command Create() => new("confirm-clock", "tell the running peer that its clock is right")
    {
        Description = """
            When its clock jumps ahead, or after a long downtime, a peer holds back expiry
            for an hour, unless another peer has the same time. This command ends that
            wait, so check the date first.

              ipfs-cluster-service confirm-clock
            """,
        Arguments = " ",
        MaxArguments = 0,
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext context, CancellationToken cancellationToken)
    {
        using var peer = await RunningPeer.FindAsync(invocation, context, Operation, cancellationToken);
        try
        {
            var response = await new SetupService.SetupServiceClient(peer.Channels.For(ServiceName.Consensus))
                .ConfirmClockAsync(new(), deadline: CallDeadline.After(CallTimeout), cancellationToken: cancellationToken);
            await invocation.Output.PrintAsync(response.HadJumped ? "Expiry follows the clock again.\n" : "The clock was not in doubt.\n");
            return 0;
        }
        catch (RpcException error)
        {
            throw new StartupException(Operation, PeerDiagnosis.GetReason(error), error);
        }
    }
}
