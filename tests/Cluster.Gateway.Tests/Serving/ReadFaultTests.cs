using Cluster.Contracts.V1;
using Cluster.Gateway.PublicApi.Content;
using Grpc.Core;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>One table of the faults that a holder can have within a file. The content gateway and the public API must agree.</summary>
public sealed class ReadFaultTests : IDisposable
{
    private const int FaultAt = 50_000;

    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource _faultBegins = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly MemoryStream _received = new();
    private readonly TaskCompletionSource _faultReached = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public enum Fault
    {
        Dies,
        Freezes,
        IsSlow,
        IsCorrupt,
        BreaksFiveTimes,
    }

    public static TheoryData<string, Fault, int, string> Table
    {
        get
        {
            (Fault Fault, int Holders, string Result)[] rows =
            [
                (Fault.Dies, 2, "whole, by two holders"),
                (Fault.Dies, 1, "failed"),
                (Fault.Freezes, 2, "whole, by two holders"),
                (Fault.Freezes, 1, "failed"),
                (Fault.IsSlow, 2, "whole, by two holders"),
                (Fault.IsSlow, 1, "whole"),
                (Fault.IsCorrupt, 2, "whole, by two holders, scrubbed"),
                (Fault.IsCorrupt, 1, "failed, scrubbed"),
                (Fault.BreaksFiveTimes, 2, "whole"),
                (Fault.BreaksFiveTimes, 1, "whole"),
            ];
            var table = new TheoryData<string, Fault, int, string>();
            foreach (var (fault, holders, result) in rows)
            {
                table.Add("gateway", fault, holders, result);
                table.Add("api", fault, holders, result);
            }

            return table;
        }
    }

    public void Dispose() => _received.Dispose();

    [Theory]
    [MemberData(nameof(Table))]
    public async Task A_fault_has_the_same_result_on_both_ports(string port, Fault fault, int holders, string expected)
    {
        await using var content = await ContentFixture.StartAsync(_time);
        var first = content.First;
        content.Second.Description.Offline = holders == 1;
        first.Break = _faultBegins.Task;
        first.ContinuesAfterBreak = fault == Fault.IsSlow;
        (first.CorruptAt, first.BreaksAfter) = fault == Fault.IsCorrupt ? (FaultAt, int.MaxValue) : (int.MaxValue, FaultAt);

        var reading = Record.ExceptionAsync(() => port == "api" ? ReadFromApiAsync(content) : ReadFromGatewayAsync(content)).AsTask();
        await _faultReached.Task;
        await CauseAsync(fault, content, reading, port);
        var error = await reading;

        Assert.True(error is null or IOException or RpcException, $"{error}");
        Assert.Equal(error is null ? FakeHolder.File : FakeHolder.File[..FaultAt], _received.ToArray());
        var result = (error is null ? "whole" : "failed") + (content.Second.Streams.IsEmpty ? "" : ", by two holders");
        Assert.Equal(expected, result + (content.Scrubs.Count > 0 ? ", scrubbed" : ""));
    }

    private async Task CauseAsync(Fault fault, ContentFixture content, Task reading, string port)
    {
        var first = content.First;
        switch (fault)
        {
            case Fault.Dies:
                first.Check = () => HolderState.Unavailable;
                first.Respond = static context => context.AnswerTextAsync(502, "text/plain", "it cannot be reached");
                break;
            case Fault.Freezes when port == "api" && content.Second.Description.Offline:
                // On this port it is the consensus service that sees the silence, and ends the stream.
                first.IsFrozen = true;
                await PassAsync(() => _time.GetUtcNow() - _time.Start >= TimeSpan.FromSeconds(10));
                break;
            case Fault.Freezes or Fault.IsSlow when !content.Second.Description.Offline:
                first.IsFrozen = fault == Fault.Freezes;

                // The clock stops when the holder has been left. Otherwise it would be asked again before the other has answered.
                await PassAsync(() => content.Holders.Order.Sort([first.Description, content.Second.Description]).Last().PeerName == "one");
                return;
            case Fault.Freezes:
                first.IsFrozen = true;
                await PassAsync(() => reading.IsCompleted);
                return;
            case Fault.IsSlow:
                // Each step is too short for the verdict of silence, and the probes are answered between the steps.
                for (var step = 0; step < 3; step++)
                {
                    var probes = first.Probes + content.HealthChecks;
                    await PassAsync(() => first.Probes + content.HealthChecks > probes, TimeSpan.FromSeconds(6));
                }

                break;
        }

        _faultBegins.SetResult();
    }

    /// <summary>Moves the clock until a condition holds, and gives each step real time to take effect.</summary>
    private async Task PassAsync(Func<bool> condition, TimeSpan? step = null)
    {
        while (!condition())
        {
            _time.Advance(step ?? TimeSpan.FromSeconds(1));
            for (var polls = 0; polls < (step is null ? 5 : 300) && !condition(); polls++)
                await Task.Delay(10);
        }
    }

    private async Task ReadFromGatewayAsync(ContentFixture content)
    {
        using var response = await content.GetAsync("/ipfs/ROOT");
        await using var body = await response.Content.ReadAsStreamAsync();
        var buffer = new byte[16 << 10];
        while (await body.ReadAsync(buffer) is > 0 and var length)
            Take(buffer.AsSpan(0, length));
    }

    private async Task ReadFromApiAsync(ContentFixture content)
    {
        var reader = new HolderReader(content.Holders, ContentFixture.Root, FindNoCopy, (_, _) => Task.CompletedTask, _time);
        await foreach (var part in reader.ReadAsync(new() { Read = new() }, default))
            Take(part.Read.Data.Span);

        static IAsyncEnumerable<HolderPart> FindNoCopy(HolderRead request, CancellationToken cancellationToken) =>
            throw StallWatcher.CreateNoCopyError(new());
    }

    private void Take(ReadOnlySpan<byte> data)
    {
        _received.Write(data);
        if (_received.Length >= FaultAt)
            _faultReached.TrySetResult();
    }
}
