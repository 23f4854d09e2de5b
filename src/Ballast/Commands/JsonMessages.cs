using Ballast.Admin;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.Commands;

/// <summary>Writes a <see cref="CommandMessage"/> if the caller has asked for those.</summary>
internal static class JsonMessages
{
    private static bool _areWanted;

    /// <summary>The request ends here: the programs that this one starts write to logs, which people read.</summary>
    public static void TakeRequest()
    {
        _areWanted = Environment.GetEnvironmentVariable(CommandMessage.Variable) == "json";
        if (_areWanted)
            Environment.SetEnvironmentVariable(CommandMessage.Variable, null);
    }

    public static bool TryWrite(string level, string text, string? code = null, string? hint = null)
    {
        if (_areWanted)
            Console.Error.WriteLine(JsonCodec.Web.Serialize(new CommandMessage(level, text, code, hint)));
        return _areWanted;
    }
}
