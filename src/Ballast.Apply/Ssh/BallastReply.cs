using System.Text.Json;
using Ballast.Admin;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Ssh;

/// <summary>What a host's <c>ballast</c> has reported. Nothing else reads its standard error.</summary>
internal sealed class BallastReply(ProcessResult result)
{
    /// <summary>Progress, and what other programs print, stand between the messages.</summary>
    private readonly List<CommandMessage> _messages = result.Error.Split('\n').SelectMany(Parse).ToList() is [_, ..] messages
        ? messages
        : [.. LegacyMessages.In(result)];

    public int ExitCode => result.ExitCode;

    public string Output => result.Output;

    public bool IsLocked => Error?.Code == MessageCodes.Locked;

    /// <summary>Null if the command has succeeded, or has crashed.</summary>
    public CommandMessage? Error =>
        result.ExitCode != 0 && _messages.FindLast(m => m.Level == CommandMessage.Error) is { } error
            ? LegacyMessages.WithCode(error)
            : null;

    public IEnumerable<CommandMessage> Warnings => _messages.Where(m => m.Level == CommandMessage.Warning);

    /// <summary>The best explanation of a failure without an <see cref="Error"/>.</summary>
    public string? Crash =>
        Array.Find(result.Error.Split('\n'), line => line.StartsWith("Unhandled exception", StringComparison.Ordinal)) ?? result.Failure;

    public static ProcessSpec Request(ProcessSpec command) =>
        command with
        {
            Environment = command.Environment + (variables => variables[CommandMessage.Variable] = "json"),
        };

    public string[] TextsOf(string code) => [.. _messages.Where(m => m.Code == code).Select(m => m.Text)];

    private static CommandMessage[] Parse(string line)
    {
        try
        {
            return line is ['{', ..] && JsonCodec.Web.Deserialize<CommandMessage>(line) is { Text: not null } m ? [m] : [];
        }
        catch (JsonException)
        {
            return []; // Another program's line, or one that was cut off: Crash shows it.
        }
    }
}
