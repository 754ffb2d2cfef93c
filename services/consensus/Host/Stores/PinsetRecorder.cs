using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;
using Cluster.Pinset;

namespace Cluster.Consensus.Stores;

/// <summary>Keeps the pinset's part of the record of stores: its mark, and whether it has closed the APIs.</summary>
internal sealed partial class PinsetRecorder
{
    private readonly ILogger _logger;
    private readonly StoreLocation _pinset;
    private readonly bool _hadData;
    private readonly bool _isCovered;
    private bool _isRecorded;

    /// <summary>Checks the pinset's directory. Call it before anything is created there.</summary>
    /// <exception cref="StartupException">The pinset is missing or is another one.</exception>
    public PinsetRecorder(ServiceContext context, ILogger logger)
    {
        _logger = logger;
        Check = new(context.Configuration);
        File = new(context.Folder);
        Check.Require();
        _pinset = StoreLocation.FromPinset(context.Configuration);
        _hadData = Directory.Exists(_pinset.Folder);
        _isCovered = StoreCheck.CoversPinset(context.Configuration);
        var record = File.Read();
        WasClosed = _isCovered && record.IsClosed;
        AwaitsCluster = record.AwaitsCluster;

        // A start that has failed early may have recorded the pinset. A clock without that entry shows that the record is lost.
        IsFirstStart = record is { IpfsDaemon: null, IpfsNetwork: null }
            && (record.Stores.ContainsKey(_pinset.Name) || !Path.Exists(Path.Combine(context.Folder, "clock.json")));
    }

    public StoreRecordFile File { get; }

    public StoreCheck Check { get; }

    public bool WasClosed { get; }

    /// <inheritdoc cref="StoreRecord.AwaitsCluster"/>
    public bool AwaitsCluster { get; }

    /// <summary>Whether the peer has never used an IPFS daemon, so that it cannot have lost the records of one's blocks.</summary>
    public bool IsFirstStart { get; }

    /// <summary>Records the pinset after it has been opened, and before it takes a write.</summary>
    public void RecordOpened(PinStore state)
    {
        if (WasClosed && Diagnose(lacksKeys: !state.Access.Current.IsClosed) is { } finding)
            StaysClosed(_logger, finding.Description, finding.Cure);
        try
        {
            Record();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A full disk must not keep an upgraded peer from starting.
            NotRecorded(_logger, File.Location, error.Message);
        }
    }

    public void RecordClosure(bool isClosed) => File.Update(record => record with { IsClosed = isClosed && _isCovered });

    public void RecordContact() => File.Update(static record => record with { AwaitsCluster = false });

    /// <summary>Explains why a peer without keys is closed; null if it is not.</summary>
    public Finding? Diagnose(bool lacksKeys) => !(WasClosed || AwaitsCluster) || !lacksKeys ? null : Findings.Create(
        "access",
        WasClosed
            ? "this peer was closed and its pinset has no keys now, so its APIs accept only passwords until the keys are back"
            : "this peer has not yet learned from a member whether its cluster has keys, so its APIs accept only passwords",
        $"Let it join its cluster, or import an export. To open the APIs to everybody, stop it and run: {File.FormatCommand("open-apis")}");

    /// <summary>Records the pinset, unless that has succeeded already.</summary>
    public void Record()
    {
        if (_isCovered && !_isRecorded)
            File.Remember(_pinset, isAdopted: _hadData);
        _isRecorded = true;
    }

    [LoggerMessage(9653, LogLevel.Warning, "{Description}. {Cure}")]
    private static partial void StaysClosed(ILogger logger, string description, string cure);

    [LoggerMessage(9654, LogLevel.Warning, "could not record the pinset in {Path}, retrying: {Reason}")]
    private static partial void NotRecorded(ILogger logger, string path, string reason);
}
