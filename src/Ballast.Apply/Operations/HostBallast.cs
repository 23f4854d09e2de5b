using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Ballast.Admin;
using Ballast.Apply.Ssh;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Apply.Operations;

/// <summary>A host's own <c>ballast</c>, which does the work there. A failure is a <see cref="ClusterException"/>.</summary>
public sealed class HostBallast(SshHost host)
{
    /// <summary>A question has been answered, and the answer is that something is wrong.</summary>
    private const int Unhealthy = 3;

    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromHours(1);

    /// <summary>A command whose caller was killed ends its step first, and holds its locks until then.</summary>
    private static readonly TimeSpan LockTimeout = TimeSpan.FromMinutes(2);

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web);

    /// <summary>Runs a command to its end, whatever its exit code.</summary>
    public Task<ProcessResult> RunAsync(string[] arguments, CancellationToken cancel) => host.RunAsync(Spec(arguments), cancel);

    /// <summary>Runs a command that writes to this process's output.</summary>
    public async Task<int> ShowAsync(string[] arguments, CancellationToken cancel) =>
        (await host.RunAsync(Spec(arguments) with { CapturesOutput = false }, cancel)).ExitCode;

    /// <summary>What a command prints with <c>-o json</c>.</summary>
    public Task<T> AskAsync<T>(string[] arguments, CancellationToken cancel) => ReadAsync<T>([.. arguments, "-o", "json"], cancel);

    /// <summary>What a command prints that always prints JSON.</summary>
    public async Task<T> ReadAsync<T>(string[] arguments, CancellationToken cancel)
    {
        var result = await host.RunAsync(Spec(arguments) with { Timeout = TimeSpan.FromMinutes(2) }, cancel);
        try
        {
            return JsonSerializer.Deserialize<T>(result.ExitCode is 0 or Unhealthy ? result.Output : throw Failure(result), Json)!;
        }
        catch (JsonException wrong)
        {
            throw new ClusterException($"{host.Name}: the answer to ballast {arguments[0]} cannot be read: {wrong.Message}");
        }
    }

    /// <summary>Runs a command that changes the host, and passes on its warnings.</summary>
    /// <returns>What it has printed.</returns>
    public async Task<string> ChangeAsync(string[] arguments, ISteps steps, TimeProvider time, CancellationToken cancel)
    {
        var result = await RunAsync(arguments, cancel);
        if (IsLocked(result))
        {
            steps.Warn($"{Failure(result).Message}: waiting for up to {LockTimeout.TotalSeconds:0} s");
            var poll = new Poll(TimeSpan.FromSeconds(3), LockTimeout, time);
            await poll.UntilAsync(async () => !IsLocked(result = await RunAsync(arguments, cancel)), cancel);
        }
        foreach (var warning in result.Error.Split('\n').Where(line => line.StartsWith("! ", StringComparison.Ordinal)))
            steps.Warn($"{host.Name}: {warning[2..]}");
        return result.ExitCode == 0 ? result.Output : throw Failure(result);
    }

    /// <summary>Runs a command for as long as it likes, and passes on each line as it is printed.</summary>
    /// <param name="input">Its standard input, of a known length.</param>
    public async Task StreamAsync(string[] arguments, Stream input, Action<string> print, CancellationToken cancel)
    {
        var (pipe, spec) = (new Pipe(), Spec(arguments) with { Timeout = Timeout.InfiniteTimeSpan });
        using var error = new MemoryStream();
        var (reading, code) = (ReadLinesAsync(), 0);
        try
        {
            code = await host.RunAsync(spec, input, pipe.Writer.AsStream(), error, cancel);
        }
        finally
        {
            await pipe.Writer.CompleteAsync();
            await reading;
        }
        if (code != 0)
            throw Failure(new(code, "", Encoding.UTF8.GetString(error.ToArray())));

        async Task ReadLinesAsync()
        {
            using var reader = new StreamReader(pipe.Reader.AsStream());
            while (await reader.ReadLineAsync(CancellationToken.None) is { } line)
                print(line);
        }
    }

    /// <summary>The command's own sentence, hint and exit code, with the host's name.</summary>
    public ClusterException Failure(ProcessResult result)
    {
        const string Try = "  try: ";
        var lines = result.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var first = Array.FindLastIndex(lines, line => line.StartsWith("ballast ", StringComparison.Ordinal));
        if (first < 0 || lines[first].Split(": ", 2) is not [_, var sentence])
            return new($"{host.Name}: ballast has ended with exit code {result.ExitCode}: {lines.FirstOrDefault() ?? result.Failure}");
        if (sentence.StartsWith("unknown flag", StringComparison.Ordinal))
            return new($"{host.Name} has a build of Ballast that is too old for this") { Hint = "upgrade it with ballast apply" };
        var rest = lines[(first + 1)..].ToLookup(line => line.StartsWith(Try, StringComparison.Ordinal));
        return new(string.Join('\n', rest[false].Prepend($"{host.Name}: {sentence}")), result.ExitCode)
        {
            Hint = rest[true].FirstOrDefault() is { } hint ? $"on {host.Name}: {hint[Try.Length..]}" : null,
        };
    }

    private static bool IsLocked(ProcessResult result) =>
        result.ExitCode == 1
        && (
            result.Error.Contains("another ballast command is changing", StringComparison.Ordinal)
            || result.Error.Contains("is changing a host, since", StringComparison.Ordinal)
        );

    /// <summary>With the root named, a cluster of <c>up</c> on that machine is never meant. /tmp is often too small, or memory.</summary>
    private static ProcessSpec Spec(string[] arguments) =>
        new("ballast", [.. arguments.TakeWhile(word => word != "--"), "--root-dir", "/", .. arguments.SkipWhile(word => word != "--")])
        {
            Timeout = ChangeTimeout,
            Environment = variables => variables["TMPDIR"] = "/var/tmp",
        };
}
