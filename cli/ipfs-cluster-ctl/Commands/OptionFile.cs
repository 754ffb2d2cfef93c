using Cluster.Model;

namespace Cluster.Ctl.Commands;

/// <summary>Reads a small file that an option names. It may be a pipe, such as a shell's process substitution.</summary>
internal static class OptionFile
{
    private const int MaxBytes = 1 << 20;

    /// <exception cref="CommandException">The file is unreadable or too large, or the parser has found its format wrong.</exception>
    public static T Read<T>(string option, string path, Func<byte[], T> parse)
    {
        var operation = $"reading --{option} {path}";
        try
        {
            using var file = File.OpenRead(path);
            var content = new byte[MaxBytes + 1];
            var length = file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false);
            return length <= MaxBytes ? parse(content[..length]) : throw new CommandException(operation, "it is larger than 1 MiB");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new CommandException(operation, error is FormatException ? error.Message : ErrorText.Cause(error));
        }
    }
}
