using System.Buffers;
using System.Text.Json;
using Libp2p.Muxing;
using Libp2p.Simulation;
using Libp2p.Testing;
using Xunit;

namespace Libp2p.Tests.Goldens;

/// <summary>
/// Replays one recorded session: a session of this library takes the role of one side and receives the frames of the other. Its actions are derived from the
/// frames it sent; its reads from the results.
/// </summary>
internal sealed class YamuxScript : IAsyncDisposable
{
    private readonly ScriptedStream _wire = new();

    // Advances by a tenth of a second per step, so that round trips are short and readers slow: windows do not grow.
    private readonly VirtualTime _time = new();
    private readonly string _side;
    private readonly YamuxSession _session;
    private readonly Dictionary<uint, YamuxStream> _streams = [];
    private readonly List<Task> _writes = [];

    // Lengths of unread data frames: go-yamux reads frame by frame, as its window updates show.
    private readonly Dictionary<uint, LinkedList<int>> _unread = [];
    private int _taken;
    private uint _current;

    public YamuxScript(string side)
    {
        _side = side;
        _session = new YamuxSession(_wire, client: side == "client", new YamuxOptions(), UnlimitedMemory.Instance, _time);
    }

    public async Task PlayAsync(JsonElement recorded)
    {
        _session.Start();
        foreach (var step in recorded.List("steps"))
        {
            try
            {
                await StepAsync(step);
                // The clock advances only after the session has processed all data.
                await Eventually.HoldsAsync(() => _wire.IsDrained || _session.Closed.IsCompleted, $"[{_side}] {step.Text("do")}: not all was read");
                _time.Advance(TimeSpan.FromMilliseconds(100));
            }
            catch (Exception e) when (e is not Xunit.Sdk.XunitException)
            {
                throw new Xunit.Sdk.XunitException($"[{_side}] {step.Text("do")}: {e}");
            }
        }
    }

    private async Task StepAsync(JsonElement step)
    {
        string what = step.Text("do")!;
        bool theirs = false;
        // 256 parallel streams are recorded as a text, not frame by frame.
        if (await BulkAsync(what)) return;
        var frames = step.List("frames").ToList();
        // The other side's data after our window update must not be sent before it.
        int update = frames.FindLastIndex(f => Own(f) && f.Text("type") == "WindowUpdate" && !f.List("flags").Any());
        var because = update < 0 ? [] : frames[(update + 1)..];
        frames = update < 0 ? frames : frames[..(update + 1)];
        int at = 0;
        // Read first if only reading causes this side's writes (window updates).
        if (!frames.Any(f => Own(f) && f.Text("type") == "Data") && !what.StartsWith("accept one", StringComparison.Ordinal)) theirs = Feed(frames);
        foreach (var frame in frames)
        {
            at++;
            if (!Own(frame)) continue;
            if (frame.TryGetProperty("close_connection", out _))
            {
                if (frames.Any(f => !Own(f) && f.TryGetProperty("close_connection", out _)) && !theirs && what.StartsWith(_side, StringComparison.Ordinal)) await _session.CloseAsync();
                await _session.Closed.WaitAsync(TestHosts.Deadline());
                return;
            }
            await CauseAsync(frame, frames, at, step);
        }
        if (!theirs) Feed(frames);
        if (IsOurs(what) && what.Contains("closes", StringComparison.Ordinal) && !what.Contains("write side", StringComparison.Ordinal)
            || IsOurs(what) && what.Contains("CloseRead", StringComparison.Ordinal)
            || what.EndsWith("write, close", StringComparison.Ordinal) || what == "client closes, server closes")
            await _streams[_current].Input.CompleteAsync();
        await ResultsAsync(step, what);
        // At the start the two pings cross.
        bool pings = frames.Count > 0 && frames.All(f => f.Text("type") == "Ping") && frames.Any(f => Own(f) && Has(f, "SYN"));
        var own = pings ? frames.Where(Own).OrderByDescending(f => Has(f, "SYN")) : frames.Where(Own);
        foreach (var frame in own) await ExpectAsync(frame);
        Feed(because);
    }

    private bool IsOurs(string what) =>
        !(what.StartsWith("client", StringComparison.Ordinal) || what.StartsWith("server", StringComparison.Ordinal)) || what.StartsWith(_side, StringComparison.Ordinal);

    private LinkedList<int> UnreadOf(uint stream)
    {
        if (!_unread.TryGetValue(stream, out var frames)) _unread.Add(stream, frames = []);
        return frames;
    }

    private bool Own(JsonElement frame) => frame.Text("from") == _side;

    private bool Feed(List<JsonElement> frames)
    {
        bool any = false;
        foreach (var frame in frames.Where(f => !Own(f)).OrderBy(f => f.TryGetProperty("close_connection", out _)))
        {
            any = true;
            if (frame.TryGetProperty("close_connection", out _))
            {
                _wire.FeedEnd();
                continue;
            }
            if (frame.Text("type") == "Data") UnreadOf(frame.GetProperty("stream").GetUInt32()).AddLast(frame.GetProperty("length").GetInt32());
            _wire.Feed(Bytes(frame));
        }
        return any;
    }

    /// <summary>Performs the action that caused a recorded frame.</summary>
    private async Task CauseAsync(JsonElement frame, List<JsonElement> frames, int at, JsonElement step)
    {
        uint id = frame.GetProperty("stream").GetUInt32();
        if (id != 0) _current = id;
        switch (frame.Text("type"))
        {
            case "WindowUpdate" when Has(frame, "SYN"):
                var opened = await _session.OpenAsync(hold: false, TestHosts.Deadline());
                Assert.Equal(id, opened.Id);
                _streams[id] = opened;
                break;
            case "WindowUpdate" when Has(frame, "ACK"):
                await AcceptAsync(id);
                break;
            case "WindowUpdate" when Has(frame, "FIN"):
                _streams[id].CloseWrite();
                break;
            case "WindowUpdate" when Has(frame, "RST"):
                // A stream that was never accepted is reset by the session itself.
                if (_streams.TryGetValue(id, out var stream)) stream.Reset(frame.GetProperty("length").GetUInt32());
                break;
            case "Data":
                // All data frames of a step are one write; the first of them starts it.
                if (frames.Take(at - 1).Any(f => Own(f) && f.Text("type") == "Data" && f.GetProperty("stream").GetUInt32() == id)) break;
                // The rest of an earlier write that a window update let go.
                if (_writes.Count > 0 && !_writes[^1].IsCompleted) break;
                _writes.Add(_streams[id].Output.WriteAsync(Written(step, frame, frames)).AsTask());
                break;
            case "GoAway":
                if (frame.GetProperty("length").GetUInt32() != 0) _ = _session.CloseAsync(frame.GetProperty("length").GetUInt32());
                else _session.Output.Append(new YamuxHeader(YamuxType.GoAway, YamuxFlags.None, 0, 0));
                break;
            default:
                break;
        }
    }

    private async Task AcceptAsync(uint id)
    {
        var accepted = await _session.AcceptAsync(TestHosts.Deadline());
        Assert.Equal(id, accepted!.Id);
        _streams[id] = accepted;
    }

    private static byte[] Written(JsonElement step, JsonElement frame, List<JsonElement> frames)
    {
        // "writes 300000 bytes" is longer than what the window lets go at first.
        string digits = new([.. step.Text("do")!.SkipWhile(c => c != 'w' ).SkipWhile(c => !char.IsAsciiDigit(c)).TakeWhile(char.IsAsciiDigit)]);
        if (frame.Text("data_length") is null && frame.TryGetProperty("data_length", out _) && digits.Length > 0)
            return TestHosts.Pattern(int.Parse(digits, System.Globalization.CultureInfo.InvariantCulture));
        return [.. frames.Where(f => f.Text("from") == frame.Text("from") && f.Text("type") == "Data").SelectMany(f => Bytes(f).Skip(YamuxHeader.Size))];
    }

    private async Task ResultsAsync(JsonElement step, string what)
    {
        if (!step.TryGetProperty("result", out var result) || result.ValueKind != JsonValueKind.Object) return;
        if (!IsOurs(what)) return;
        if (what.Contains("accepts the dead", StringComparison.Ordinal) || what.StartsWith("accept, read", StringComparison.Ordinal) && !_streams.ContainsKey(_current == 0 ? 1 : _current)
            || what.Contains("accepts and reads: data before", StringComparison.Ordinal))
        {
            var dead = await _session.AcceptAsync(TestHosts.Deadline());
            _streams[dead!.Id] = dead;
            _current = dead.Id;
        }
        await CheckReadsAsync(result);
        if (result.TryGetProperty("session_open", out var open))
        {
            if (open.GetBoolean())
            {
                Assert.False(_session.Closed.IsCompleted);
                if (result.TryGetProperty("streams", out var count))
                    await Eventually.HoldsAsync(() => _session.StreamCount == count.GetInt32(), $"{_session.StreamCount} streams are open, not {count}");
            }
            else
            {
                await _session.Closed.WaitAsync(TestHosts.Deadline());
            }
        }
    }

    private async Task CheckReadsAsync(JsonElement result)
    {
        if (result.TryGetProperty("read", out var read) && read.ValueKind == JsonValueKind.Number)
        {
            await ReadAsync(result);
            return;
        }
        if (result.TryGetProperty("written", out var written) && result.Text("error") is { } refused && refused != "i/o deadline reached" && written.GetInt32() == 0)
        {
            await Assert.ThrowsAnyAsync<Exception>(async () => await _streams[_current].SendAsync(new byte[1], default));
            return;
        }
        foreach (var part in result.EnumerateObject())
        {
            if (part.Value.ValueKind == JsonValueKind.Object) await CheckReadsAsync(part.Value);
        }
    }

    private async Task ReadAsync(JsonElement result)
    {
        var input = _streams[_current].Input;
        int length = result.GetProperty("read").GetInt32();
        string? error = result.Text("error");
        if (error is not null && error != "EOF")
        {
            // Reading after one's own CloseRead is a fault of the caller in .NET as well.
            await Assert.ThrowsAnyAsync<Exception>(async () =>
            {
                var ended = await input.ReadAsync(TestHosts.Deadline());
                if (ended.IsCompleted) throw new StreamResetException(0, byRemote: false);
            });
            return;
        }
        if (length == 0)
        {
            var end = await input.ReadAsync(TestHosts.Deadline());
            Assert.True(end.IsCompleted && end.Buffer.IsEmpty);
            input.AdvanceTo(end.Buffer.End);
            return;
        }
        byte[] data = new byte[length];
        for (int n = 0; n < length;)
        {
            var got = await input.ReadAsync(TestHosts.Deadline());
            var frame = UnreadOf(_current).First!;
            var piece = got.Buffer.Slice(0, Math.Min(got.Buffer.Length, Math.Min(frame.Value, length - n)));
            frame.Value -= (int)piece.Length;
            if (frame.Value == 0) frame.List!.Remove(frame);
            piece.CopyTo(data.AsSpan(n));
            n += (int)piece.Length;
            input.AdvanceTo(piece.End);
        }
        if (result.Text("data_hex") is { } hex) Assert.Equal(hex, Golden.Hex(data));
        else Assert.Equal(result.Text("data_sha256_hex"), Golden.Hex(System.Security.Cryptography.SHA256.HashData(data)));
    }

    private async Task<bool> BulkAsync(string what)
    {
        if (what.StartsWith("SYN for streams 1, 3,", StringComparison.Ordinal))
        {
            for (uint id = 1; id <= 511; id += 2) _wire.Feed(Frame(YamuxType.WindowUpdate, YamuxFlags.Syn, id, 0));
            return true;
        }
        if (what.StartsWith("client opens 256 streams", StringComparison.Ordinal))
        {
            for (uint id = 1; id <= 511; id += 2)
            {
                _streams[id] = await _session.OpenAsync(hold: false, TestHosts.Deadline());
                await ExpectBytesAsync(Frame(YamuxType.WindowUpdate, YamuxFlags.Syn, id, 0));
            }
            return true;
        }
        if (what.StartsWith("it tries to open one more", StringComparison.Ordinal))
        {
            using var soon = new CancellationTokenSource(100);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await _session.OpenAsync(hold: false, soon.Token));
            return true;
        }
        return false;
    }

    private async Task ExpectAsync(JsonElement frame)
    {
        if (frame.TryGetProperty("close_connection", out _) || frame.TryGetProperty("not_a_whole_frame", out _)) return;
        await ExpectBytesAsync(Bytes(frame));
    }

    private async Task ExpectBytesAsync(byte[] expected)
    {
        // The measuring ping at the start has no fixed position.
        await Eventually.HoldsAsync(() => _wire.Written.Length >= _taken + expected.Length, $"[{_side}] sent only {Golden.Hex(_wire.Written.AsSpan(_taken))}, not {Golden.Hex(expected.AsSpan(0, Math.Min(40, expected.Length)))}");
        Assert.Equal(Golden.Hex(expected), Golden.Hex(_wire.Written.AsSpan(_taken, expected.Length)));
        _taken += expected.Length;
    }

    private static bool Has(JsonElement frame, string flag) => frame.List("flags").Any(f => f.GetString() == flag);

    private static byte[] Frame(YamuxType type, YamuxFlags flags, uint id, uint length)
    {
        var bytes = new byte[YamuxHeader.Size];
        new YamuxHeader(type, flags, id, length).Write(bytes);
        return bytes;
    }

    // Where in the pattern a long frame begins, found by its first bytes.
    private static byte[] Bytes(JsonElement frame)
    {
        if (frame.TryGetProperty("not_a_whole_frame", out _)) return frame.Hex("bytes_hex");
        var flags = frame.List("flags").Aggregate(YamuxFlags.None, (all, f) => all | Enum.Parse<YamuxFlags>(f.GetString()!, ignoreCase: true));
        byte[] header = Frame(Enum.Parse<YamuxType>(frame.Text("type")!), flags, frame.GetProperty("stream").GetUInt32(), frame.GetProperty("length").GetUInt32());
        if (frame.Text("header_hex") is { } recorded) Assert.Equal(recorded, Golden.Hex(header));
        if (frame.Text("data_hex") is { } hex) return [.. header, .. Convert.FromHexString(hex)];
        if (!frame.TryGetProperty("data_length", out var length)) return header;
        byte[] pattern = TestHosts.Pattern(length.GetInt32() + 251), first = frame.Hex("data_first_16_hex");
        int offset = pattern.AsSpan(0, 251 + 16).IndexOf(first);
        byte[] data = pattern[offset..(offset + length.GetInt32())];
        Assert.Equal(frame.Text("data_sha256_hex"), Golden.Hex(System.Security.Cryptography.SHA256.HashData(data)));
        return [.. header, .. data];
    }

    public ValueTask DisposeAsync()
    {
        _session.Abort(new ConnectionClosedException("The test is over."));
        return default;
    }
}
