using System.Security.Cryptography;
using Cluster.CommandLine;
using Cluster.Ctl.Output;
using Cluster.Model;
using Cluster.RestClient;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Ctl.Commands;

/// <summary>Asks the peer for which peers a running upload waits, and shows that on the progress line, until it is disposed.</summary>
internal sealed class UploadWaitReporter : IAsyncDisposable
{
    private const int MaxNameLength = 20;

    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _ended = new();
    private readonly Task _polling;

    /// <summary>Names the upload in its parameters, and begins to ask for it.</summary>
    public UploadWaitReporter(CtlContext context, GoQuery parameters, AddProgress progress)
    {
        var id = RandomNumberGenerator.GetHexString(32, lowercase: true);
        parameters.Set("progress-id", id);
        _polling = PollAsync(context, new() { Id = id }, progress, _ended.Token);
    }

    /// <summary>Returns the text for the slowest peer; null if the upload waits for none.</summary>
    public static string? Describe(Api.UploadProgress progress)
    {
        if (progress.AwaitedPeers is not [var peer, ..])
            return null;
        var name = peer.PeerName.Length > 0 ? peer.PeerName : peer.Peer;
        name = TerminalText.Escape(string.Concat(name.EnumerateRunes().Take(MaxNameLength)));
        var work = peer.Stage switch
        {
            Api.UploadStage.Receiving => $" at {HumanReadable.Bytes((ulong)Math.Max(0, peer.BytesPerSecond))}/s",
            Api.UploadStage.Storing => " to store it",
            Api.UploadStage.Fetching => " to fetch it",
            Api.UploadStage.Hashing => " to hash it",
            _ => string.Empty,
        };
        return $"waiting for peer \"{name}\"{work}" + (progress.AwaitedPeers.Count > 1 ? $" (+{progress.AwaitedPeers.Count - 1})" : "");
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _polling;
        _ended.Dispose();
    }

    private static async Task PollAsync(
        CtlContext context, Api.GetUploadProgressRequest request, AddProgress progress, CancellationToken cancellationToken)
    {
        try
        {
            for (var delay = FirstDelay; ; delay = PollInterval)
            {
                await Task.Delay(delay, context.Clock, cancellationToken);
                progress.ReportWait(Describe(await context.Client.CallAsync<Api.UploadProgress>(request, cancellationToken)));
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The upload has ended.
        }
        catch (ClusterApiException)
        {
            // An older peer lacks the method. Any other trouble that matters also reaches the upload, which reports it.
            progress.ReportWait(null);
        }
    }
}
