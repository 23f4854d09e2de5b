using System.Globalization;

namespace Ballast.Drills.Linearizability;

internal enum ObjectVerb
{
    Create,
    Get,

    /// <summary>Replaces the object if it is still at <see cref="ObjectRequest.Version"/>: compare and swap.</summary>
    Update,

    /// <summary>Sets the value, whatever the version.</summary>
    Patch,

    /// <summary>Removes the finalizer, which completes a pending deletion.</summary>
    Release,
    Delete,
}

/// <summary>What a client asks of one object.</summary>
/// <param name="Verb">The operation.</param>
/// <param name="Value">What a create, an update or a patch writes.</param>
/// <param name="Finalizer">Whether a created object has a finalizer.</param>
/// <param name="Version">The resourceVersion of an update, or a delete's precondition; 0 for none.</param>
/// <param name="Uid">A delete's precondition; empty for none.</param>
internal sealed record ObjectRequest(ObjectVerb Verb, string Value = "", bool Finalizer = false, long Version = 0, string Uid = "")
{
    public override string ToString()
    {
        var text = new List<string> { Verb.ToString().ToLowerInvariant() };
        if (Version > 0)
            text.Add(string.Create(CultureInfo.InvariantCulture, $"if at {Version}"));
        if (Uid.Length > 0)
            text.Add($"if {SeenObject.Short(Uid)}");
        if (Verb is ObjectVerb.Create or ObjectVerb.Update or ObjectVerb.Patch)
            text.Add($"\"{Value}\"");
        if (Finalizer)
            text.Add("with finalizer");
        return string.Join(' ', text);
    }
}

/// <summary>The object as an answer shows it.</summary>
internal sealed record SeenObject(long Version, string Uid, string Value, bool Finalizer = false, bool Deleting = false)
{
    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"\"{Value}\" at {Version}, {Short(Uid)}{(Finalizer ? ", finalizer" : "")}{(Deleting ? ", deleting" : "")}"
        );

    internal static string Short(string uid) => $"uid {uid[..Math.Min(8, uid.Length)]}";
}

/// <summary>A server's response.</summary>
/// <param name="Code">200, 201, 404 or 409; 429 or 503 if nothing was done.</param>
/// <param name="Object">The object in the answer, if there was one.</param>
/// <param name="Uid">The uid of a deleted object, which is all that the delete response reveals.</param>
internal sealed record Answer(int Code, SeenObject? Object = null, string Uid = "")
{
    public override string ToString() => $"{Code} {Object?.ToString() ?? (Uid.Length > 0 ? SeenObject.Short(Uid) : "")}".TrimEnd();
}

/// <summary>A request and its outcome, on a clock that all clients share.</summary>
/// <param name="Client">The client that sent it.</param>
/// <param name="Server">The server that it was sent to.</param>
/// <param name="Answer">Null if nobody knows the outcome: it may take effect at any time after the start, or never.</param>
/// <param name="Start">When it was sent.</param>
/// <param name="End">When it was answered; without meaning if it was not.</param>
internal sealed record Operation(string Client, string Server, ObjectRequest Request, Answer? Answer, TimeSpan Start, TimeSpan End)
{
    /// <summary>False for a rejected request, and for a read without an answer.</summary>
    internal bool TellsSomething => Answer is { Code: not (429 or 503) } || (Answer is null && Request.Verb != ObjectVerb.Get);

    public override string ToString() =>
        Answer is null
            ? Row($"{Start.TotalMilliseconds:0.0}", "", Client, Server, $"{Request}", "no answer until then")
            : Row($"{Start.TotalMilliseconds:0.0}", $"{End.TotalMilliseconds:0.0}", Client, Server, $"{Request}", $"{Answer}");

    /// <summary>The column headers of a history.</summary>
    internal static string Heads { get; } = Row("from ms", "to ms", "client", "server", "request", "answer");

    private static string Row(string start, string end, string client, string server, string request, string answer) =>
        $"{start, 10} {end, 10}  {client, -8} {server, -8} {request, -36} {answer}";
}
