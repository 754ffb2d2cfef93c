using Libp2p.Transfers;

namespace Libp2p.Muxing;

/// <summary>
/// Pings: at the start and every 30 s for the round trip, after 30 s of silence for a sign of life. Only the latter ends a session,
/// and any byte postpones it (golden/libp2p/yamux.json, idle). Also watches over writes of which no byte gets through.
/// </summary>
internal sealed class YamuxKeepAlive(YamuxSession session, LinkActivity activity) : ILiveness
{
    // The value of a probe's ping. It waits behind data, so it is no measure of the round trip.
    private const uint ProbeValue = uint.MaxValue;

    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MinSampledSilence = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly YamuxOptions _options = session.Options;
    private readonly TimeProvider _time = session.Time;
    private ITimer? _timer;
    private long _probedAfter = -1;
    private long _lastMeasured;
    private long _pingSent;
    private long _alarmSince;
    private uint _nextPing;
    private uint? _pending;
    private bool _stopped;
    private long _roundTripTicks;
    private long _shortestTicks;

    public TimeSpan RoundTrip => new(Volatile.Read(ref _roundTripTicks));

    public TimeSpan ShortestRoundTrip => new(Volatile.Read(ref _shortestTicks));

    public TimeSpan Silence
    {
        get
        {
            if (_time.GetElapsedTime(activity.LastHeard) >= MinSampledSilence) activity.Sample();
            return _time.GetElapsedTime(activity.LastHeard);
        }
    }

    /// <summary>Time for which the active write has made no progress; zero if there is none.</summary>
    private TimeSpan Blocked =>
        session.Output.WriteStarted is not 0 and var since ? _time.GetElapsedTime(Math.Max(since, activity.LastDelivered)) : TimeSpan.Zero;

    public void Probe()
    {
        // The connection loses nothing, so one ping for each silence is enough.
        long last = activity.LastHeard;
        if (Interlocked.Exchange(ref _probedAfter, last) != last)
            session.Output.Append(new YamuxHeader(YamuxType.Ping, YamuxFlags.Syn, 0, ProbeValue));
    }

    public void Start()
    {
        lock (_gate)
        {
            activity.MarkRead();
            _lastMeasured = _time.GetTimestamp();
            Ping();
            _timer = _time.CreateTimer(static state => ((YamuxKeepAlive)state!).Tick(), this, Next(), Timeout.InfiniteTimeSpan);
        }
    }

    public void Stop()
    {
        lock (_gate)
        {
            _stopped = true;
            _timer?.Dispose();
        }
    }

    public void OnPong(uint value)
    {
        lock (_gate)
        {
            // Ignore unsolicited responses, as go-yamux does.
            if (_pending != value) return;
            _pending = null;
            // The interval starts at the end of the first ping, as in go-yamux.
            if (value == 0) _lastMeasured = _time.GetTimestamp();
            var sample = _time.GetElapsedTime(_pingSent);
            // Smoothed as in TCP; the first sample is taken as it is. Never zero, which means unknown.
            long old = _roundTripTicks;
            Volatile.Write(ref _roundTripTicks, Math.Max(1, old == 0 ? sample.Ticks : old / 2 + sample.Ticks / 2));
            if (_shortestTicks == 0 || sample.Ticks < _shortestTicks) Volatile.Write(ref _shortestTicks, Math.Max(1, sample.Ticks));
        }
    }

    private void Ping()
    {
        if (_pending is not null) return;
        _pending = _nextPing++;
        _pingSent = _time.GetTimestamp();
        session.Output.Append(new YamuxHeader(YamuxType.Ping, YamuxFlags.Syn, 0, _pending.Value));
    }

    private void Tick()
    {
        string? fault = null;
        lock (_gate)
        {
            if (_stopped) return;
            if (_pending is not null && _time.GetElapsedTime(_pingSent) >= _options.ResponseTimeout)
            {
                if (_pending == 0) _lastMeasured = _time.GetTimestamp();
                _pending = null;
            }
            if (_alarmSince != 0 || Blocked > TimeSpan.Zero) activity.Sample();
            if (activity.LastHeard >= _alarmSince) _alarmSince = 0;
            if (Blocked >= _options.ResponseTimeout)
                fault = $"The peer took no data for {_options.ResponseTimeout.TotalSeconds:0} s.";
            else if (_alarmSince != 0 && _time.GetElapsedTime(_alarmSince) >= _options.ResponseTimeout)
                fault = "The peer gave no sign of life (keep-alive timeout).";
            if (_time.GetElapsedTime(_lastMeasured) >= _options.RoundTripInterval)
            {
                _lastMeasured = _time.GetTimestamp();
                Ping();
            }
            if (_alarmSince == 0 && _time.GetElapsedTime(activity.LastHeard) >= _options.KeepAliveInterval)
            {
                _alarmSince = Math.Max(1, _time.GetTimestamp());
                Ping();
            }
            if (fault is null) _timer!.Change(Next(), Timeout.InfiniteTimeSpan);
        }
        if (fault is not null) session.Abort(new ConnectionClosedException(fault));
    }

    private TimeSpan Next()
    {
        var next = _options.RoundTripInterval - _time.GetElapsedTime(_lastMeasured);
        var silence = _alarmSince != 0
            ? _options.ResponseTimeout - _time.GetElapsedTime(_alarmSince)
            : _options.KeepAliveInterval - _time.GetElapsedTime(activity.LastHeard);
        if (silence < next) next = silence;
        // The routine checks of all sessions fall on the same instants, so that they wake an idle process once.
        var routine = MaxDelay - TimeSpan.FromTicks(_time.GetElapsedTime(0).Ticks % MaxDelay.Ticks);
        if (routine < MaxDelay / 100) routine = MaxDelay;
        if (next > routine) next = routine;
        return next < TimeSpan.FromMilliseconds(1) ? TimeSpan.FromMilliseconds(1) : next;
    }
}
