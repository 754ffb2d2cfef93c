using System.Globalization;

namespace Cluster.Contracts;

/// <summary>Writes sizes for people, in the messages of the services and in the command lines.</summary>
public static class SizeText
{
    private static readonly string[] Units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];

    /// <summary>Returns a size in decimal units: <c>8.2 GB</c>, <c>52 GB</c>, <c>7 B</c>.</summary>
    public static string Format(double bytes)
    {
        if (bytes < 10)
            return bytes.ToString(CultureInfo.InvariantCulture) + " B";
        var power = (int)Math.Floor(Math.Log(bytes) / Math.Log(1000));
        var value = Math.Floor((bytes / Math.Pow(1000, power) * 10) + 0.5) / 10;
        return value.ToString(value < 10 ? "F1" : "F0", CultureInfo.InvariantCulture) + " " + Units[power];
    }
}
