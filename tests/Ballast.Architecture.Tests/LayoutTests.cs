using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Ballast.Architecture.Tests;

/// <summary>Sources are laid out by the formatter, and by nobody's taste.</summary>
public sealed partial class LayoutTests
{
    private const int Columns = 140;

    [Fact]
    public async Task The_formatter_would_change_nothing()
    {
        using var format = Process.Start(
            new ProcessStartInfo(Path.Combine(Repository.Root.FullName, "eng/format"), "--check")
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        var output = format.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        var error = await format.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await format.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(format.ExitCode == 0, $"run eng/format:\n{await output}{error}");
    }

    /// <summary>The formatter breaks no comment, and no literal; a literal may be too long to be broken.</summary>
    [Fact]
    public void Lines_end_at_140_columns() =>
        Repository.AssertNone(
            from file in Repository.Files(Repository.Root)
            where file.Extension == ".cs"
            from line in Literal().Replace(File.ReadAllText(file.FullName), "\"\"").Split('\n')
            where line.Length > Columns
            select $"{Repository.RelativePath(file)}: {line.Trim()}"
        );

    /// <summary>
    /// A name may say what a token stands for, like <c>stop</c>. <c>token</c> is for lambdas and local functions, where <c>cancel</c> is
    /// taken. An override keeps the name that its base has.
    /// </summary>
    [Fact]
    public void A_plain_cancellation_token_is_called_cancel() =>
        Repository.AssertNone(
            from file in Repository.Files(Repository.Root)
            where file.Extension == ".cs"
            from method in MethodWithOtherName().Matches(File.ReadAllText(file.FullName))
            select $"{Repository.RelativePath(file)}: {method.Value.Trim()}"
        );

    [GeneratedRegex(
        @"^ *(public|internal|protected|private) (?!override)[^;{}]*?\bCancellationToken (token|ct|cancellation|cancellationToken)\b",
        RegexOptions.Multiline
    )]
    private static partial Regex MethodWithOtherName();

    [GeneratedRegex("""("{3,}).*?\1|"(\\.|[^"\\\n])*"|'"'""", RegexOptions.Singleline)]
    private static partial Regex Literal();
}
