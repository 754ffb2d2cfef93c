using System.Globalization;
using System.Runtime.CompilerServices;
using Cluster.CommandLine;

namespace Cluster.Ctl;

/// <summary>Writes log lines to standard error in v1.1.6's format.</summary>
internal static class CtlLogger
{
    public static void Write(TextWriter error, string level, string facility, string text, [CallerFilePath] string file = "", [CallerLineNumber] int line = 0) =>
        error.Write(Line(level, facility, SecretText.Hide(text), file, line));

    private static string Line(string level, string facility, string text, string file, int line)
    {
        var now = TimeProvider.System.GetLocalNow();
        var offset = now.Offset == TimeSpan.Zero ? "Z" : now.ToString("zzz", CultureInfo.InvariantCulture).Replace(":", string.Empty, StringComparison.Ordinal);
        var time = now.ToString("yyyy-MM-ddTHH:mm:ss.fff", CultureInfo.InvariantCulture) + offset;
        return $"{time}\t{level}\t{facility}\tctl/{Path.GetFileName(file)}:{line}\t{text}\n";
    }
}
