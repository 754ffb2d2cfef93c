using System.IO.Pipelines;
using System.Text;

namespace KuboRpc.Tests;

public sealed class GatewayProbeTests : IDisposable
{
    private readonly RecordingTimeProvider _time = new();
    private readonly FakeConnection _probe = new();
    private readonly FakeConnection _control = new();

    public void Dispose()
    {
        _probe.Dispose();
        _control.Dispose();
    }

    [Fact]
    public async Task A_gateway_that_answers_others_while_it_searches_fetches()
    {
        await _control.AnswerAsync(200);
        var test = await StartAsync();

        await AdvanceAsync(3);

        Assert.False(await test);
    }

    [Fact]
    public async Task A_gateway_that_answers_nothing_is_stalled_and_not_misconfigured()
    {
        var test = await StartAsync();

        await AdvanceAsync(4);

        Assert.Contains("does not respond", (await Assert.ThrowsAsync<IOException>(() => test)).Message);
    }

    [Fact]
    public async Task A_gateway_that_answers_late_passes()
    {
        var test = await StartAsync();

        await _control.AnswerAsync(200);
        await _probe.AnswerAsync(404);

        Assert.True(await test);
    }

    private async Task<Task<bool>> StartAsync()
    {
        var test = KuboGateway.IsNoFetchAsync(_probe, _ => Task.FromResult<Stream>(_control), TimeSpan.FromSeconds(4), _time, default);
        await AdvanceAsync(1);
        return test;
    }

    private async Task AdvanceAsync(int seconds)
    {
        await Eventually.HoldsAsync(() => _time.TimersIn(TimeSpan.FromSeconds(seconds)) > 0);
        _time.Advance(TimeSpan.FromSeconds(seconds));
    }

    /// <summary>Keeps the request, and lets the test decide when the response arrives.</summary>
    private sealed class FakeConnection : MemoryStream
    {
        private readonly Pipe _response = new();

        public async Task AnswerAsync(int status) =>
            await _response.Writer.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status} \r\n\r\n"));

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _response.Reader.AsStream().ReadAsync(buffer, cancellationToken);
    }
}
