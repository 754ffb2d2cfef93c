using System.Globalization;
using DurableFiles;

namespace Cluster.Gateway.Events;

/// <summary>The place up to which events were accepted by the sidecar or are kept as rejected.</summary>
/// <param name="Sequence">Number of the last change of the pinset.</param>
/// <param name="Epoch">Its epoch in hexadecimal.</param>
/// <param name="Cursor">The cursor of the journal; empty in the file of a release that had none.</param>
internal sealed record PinEventPosition(ulong Sequence, string Epoch, string Cursor)
{
    /// <summary>Reads the file: the position on the first line, then a subject and a rejected event on each.</summary>
    public static async Task<(PinEventPosition? Position, List<CloudEventMessage> Rejected)> ReadAsync(
        string path, CancellationToken cancellationToken)
    {
        if (!File.Exists(path))
            return (null, []);
        var lines = await File.ReadAllLinesAsync(path, cancellationToken);
        var rejected = lines.Skip(1).Where(line => line.Length > 0).Select(line => line.Split(' ', 2)).ToList();
        return lines.FirstOrDefault()?.Trim().Split(' ') is [var sequence, var epoch, .. { Length: <= 1 } cursor]
            && ulong.TryParse(sequence, CultureInfo.InvariantCulture, out var number)
            && epoch.Length % 2 == 0 && epoch.All(char.IsAsciiHexDigit) && rejected.All(parts => parts is [_, ['{', .., '}']])
                ? (new(number, epoch, string.Concat(cursor)), rejected.ConvertAll(parts => new CloudEventMessage(parts[0], parts[1])))
                : throw new IOException($"{path} is damaged: delete it to continue with new changes");
    }

    /// <summary>Replaces the file in one step.</summary>
    public void Write(string path, IEnumerable<CloudEventMessage> rejected)
    {
        var first = string.Create(CultureInfo.InvariantCulture, $"{Sequence} {Epoch} {Cursor}");
        var lines = rejected.Select(message => $"{message.Subject} {message.Json}").Prepend(first);
        AtomicFile.WriteText(path, string.Join('\n', lines) + '\n', new() { Syncs = false });
    }
}
