using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Has the leader do something, whoever that is: this peer or another one. Attempts are repeated while there is time, so that a change of the leader is not
/// seen by users.
/// </summary>
internal sealed class RaftLeaderCalls(
    PeerId self, RaftNode node, RaftCallProtocol calls, Func<RaftCall, ReadOnlyMemory<byte>, CancellationToken, Task<RaftCallAnswer>> carryOut, RaftOptions options, TimeProvider time)
{
    /// <summary>Cancelled when this peer has been removed. It will not have a leader again, so calls stop waiting for one.</summary>
    internal CancellationToken Removed { get; init; }

    /// <summary>Carries out a call at the leader.</summary>
    /// <exception cref="ClusterException">There is no leader, it refuses, or its answers are lost; the message says whether the call may have taken effect.</exception>
    internal async Task<RaftCallAnswer> CallAsync(RaftCall call, ReadOnlyMemory<byte> argument, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        var uncertain = false;
        var lastError = string.Empty;
        for (var attempt = 0; ; attempt++)
        {
            node.ThrowIfForked();
            var left = options.WaitForLeader - time.GetElapsedTime(started);
            if (attempt > options.CommitRetries && left <= TimeSpan.Zero)
                throw Failure(uncertain, lastError);
            if (await WaitForLeaderAsync(left > options.CommitRetryDelay ? left : options.CommitRetryDelay, cancellationToken) is not { } leader)
            {
                node.ThrowIfForked();
                throw Failure(uncertain, lastError);
            }

            var answer = await AttemptAsync(leader, call, argument, cancellationToken);
            switch (answer.Result)
            {
                case RaftCallResult.Done:
                    return answer;
                case RaftCallResult.Refused:
                    throw new ClusterException(ClusterErrorKind.FailedPrecondition, answer.Text);
                case RaftCallResult.Unknown:
                    uncertain = true;
                    break;
            }

            lastError = answer.Text.Length > 0 ? answer.Text : lastError;
            await Task.Delay(options.CommitRetryDelay, time, cancellationToken);
        }
    }

    private async ValueTask<PeerId?> WaitForLeaderAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (node.Leader is { } known)
            return known;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Removed);
        try
        {
            return await node.WaitForLeaderAsync(timeout, ended.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ClusterException(ClusterErrorKind.Unavailable, "this peer was removed from the cluster. Use another peer");
        }
    }

    private async Task<RaftCallAnswer> AttemptAsync(PeerId leader, RaftCall call, ReadOnlyMemory<byte> argument, CancellationToken cancellationToken)
    {
        // A leader that hangs is given up as soon as there is another one.
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, node.LeaderChange);
        using var limit = node.Progress.Watch(options.NetworkTimeout, ended.Token);
        try
        {
            return leader == self
                ? await carryOut(call, argument, limit.Token)
                : await calls.CallAsync(leader, call, argument, node.Progress, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new RaftCallAnswer(RaftCallResult.Unknown, Text: $"{leader} did not answer in time");
        }
        catch (DialException e)
        {
            return new RaftCallAnswer(RaftCallResult.NotLeader, Text: e.Message);
        }
        catch (IOException e)
        {
            return new RaftCallAnswer(RaftCallResult.Unknown, Text: e.Message);
        }
    }

    private static ClusterException Failure(bool uncertain, string lastError) => new ClusterException(
        ClusterErrorKind.Unavailable,
        $"timed out waiting for leader: {(lastError.Length > 0 ? lastError : "leader unknown or not existing yet")}"
        + (uncertain ? ". The change may still take effect; repeating it does no harm" : string.Empty))
        .WithCause(Contracts.ErrorCause.NoMajority, uncertain ? [("uncertain", "true")] : []);
}
