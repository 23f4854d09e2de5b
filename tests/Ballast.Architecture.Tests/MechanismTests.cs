using System.Text.RegularExpressions;

namespace Ballast.Architecture.Tests;

/// <summary>Each of these mechanisms has one home, because every copy had gaps of its own.</summary>
public sealed class MechanismTests
{
    [Theory]
    [InlineData(@"new (SocketsHttpHandler|HttpClientHandler)\b|new HttpClient\(\)", "Http/HttpTransport.cs")]
    [InlineData(@"\bRemoteCertificateValidationCallback\b", "Http/HttpTransport.cs", "Serving/SecureServing.cs")]
    [InlineData(@"\bProcessStartInfo\b|\bProcess\.Start\b", "Processes/ProcessRunner.cs")]
    [InlineData(@"\[(Library|Dll)Import\b", "Linux/Libc.cs")]
    public void Only_its_home_has_it(string pattern, params string[] homes) =>
        Repository.AssertNone(
            from project in Repository.Projects("src")
            from source in project.Sources
            where project.Name != "Ballast.ComponentBase" || !homes.Contains(source.Path)
            from Match match in Regex.Matches(source.Text, pattern)
            select $"{project.Name}/{source.Path} has \"{match.Value}\": use Ballast.ComponentBase/{homes[0]}"
        );

    [Fact]
    public void Only_the_client_lists_the_exceptions_of_a_failed_request() =>
        Repository.AssertNone(
            from project in Repository.Projects("src")
            from source in project.Sources
            where source.Path != "ApiErrors.cs"
            where Regex.IsMatch(source.Text, @"Http(Operation|Request)Exception(\s+or \w+)*\s+or Http(Operation|Request)Exception")
            select $"{project.Name}/{source.Path} lists HTTP exceptions: use IsApiFailure or IsHttpFailure of Ballast.Client"
        );

    /// <summary>A port is free again once its listener has closed, and any outgoing connection may take it.</summary>
    [Fact]
    public void No_test_finds_a_port_by_closing_a_listener() =>
        Repository.AssertNone(
            from project in Repository.Projects("tests")
            from source in project.Sources
            where Regex.IsMatch(source.Text, @"using var (\w+) = new TcpListener.*\n.*\n *return .*\1\.LocalEndpoint")
            select $"{project.Name}/{source.Path} returns the port of a closed listener: use TestPort.Reserve"
        );

    /// <summary>A listener that was only closed lives on in any process that is being started at that moment.</summary>
    [Fact]
    public void No_test_frees_a_port_by_closing_a_listener() =>
        Repository.AssertNone(
            from project in Repository.Projects("tests")
            from source in project.Sources
            from Match listener in Regex.Matches(source.Text, @"var (\w+) = new TcpListener\(")
            where source.Text.Contains($" {listener.Groups[1]}.Stop();", StringComparison.Ordinal)
            select $"{project.Name}/{source.Path} calls {listener.Groups[1]}.Stop: use StopListening"
        );
}
